<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>proto</artifactId>
  <description>The messages and services, generated from the proto files here, and what every client needs to connect: addresses and PEM files</description>

  <properties>
    <maven.compiler.release>${library.release}</maven.compiler.release>
    <!-- Generated code carries the comments of the proto files, which are not Javadoc. -->
    <doclint>-Xdoclint:none</doclint>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <!-- Compiled against a newer one, the generated code would call overloads that this one lacks. -->
      <version>${protoc.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <protoc>${protoc.version}</protoc>
          <sourceDirectories>
            <sourceDirectory>${project.basedir}</sourceDirectory>
          </sourceDirectories>
          <includes>
            <include>kv/**/*.proto</include>
            <include>etcd/*.proto</include>
            <include>raft/**/*.proto</include>
          </includes>
          <!-- Only to be found by imports; the classes come with grpc-protobuf. -->
          <importPaths>
            <importPath>${project.basedir}/third_party</importPath>
          </importPaths>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${protoc-gen-grpc.version}</version>
              <options>@generated=omit</options>
            </plugin>
          </plugins>
          <failOnMissingSources>false</failOnMissingSources>
          <!-- Otherwise old code stays when only options change. -->
          <incrementalCompilation>false</incrementalCompilation>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

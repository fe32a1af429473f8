<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>examples</artifactId>
  <description>A Spring Boot application with live configuration and a job that runs on one instance</description>

  <properties>
    <maven.compiler.parameters>true</maven.compiler.parameters>
    <maven.install.skip>true</maven.install.skip>
    <!-- The test runs the starter as an application does: verified, and without its optional libraries. -->
    <test.jvm.unverified/>
    <!-- Spring's classes name annotations that are not on the class path. -->
    <lint.categories>-Xlint:all,-classfile</lint.categories>
  </properties>

  <dependencies>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-spring-boot-starter</artifactId>
    </dependency>

    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>example</finalName>
    <plugins>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
        <version>${spring-boot.version}</version>
        <executions>
          <execution>
            <goals>
              <goal>repackage</goal>
            </goals>
            <configuration>
              <classifier>app</classifier>
              <!-- Like the other runnable jars, this one is left alone by lint and the long tests. -->
              <skip>${maven.shade.skip}</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

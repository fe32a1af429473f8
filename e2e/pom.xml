<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>e2e</artifactId>
  <description>Tests only, last: layers over all modules, real processes, the commands of the README</description>

  <properties>
    <test.forks.default>2</test.forks.default>
    <!-- Each fork runs a cluster of processes. -->
    <test.forks.long>2</test.forks.long>
    <test.jvm.compiler>-XX:TieredStopAtLevel=1</test.jvm.compiler>
  </properties>

  <dependencies>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>proto</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>raft</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-server</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-cli</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For the layer rules. Only processes load the SDK. -->
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-s3</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>simulation</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>bench</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- ArchUnit logs through slf4j. -->
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j2-impl</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <!-- This module contains only tests. Without any resource, the compiler and jar plugins would
           warn. -->
      <resource>
        <directory>${project.basedir}</directory>
        <includes>
          <include>pom.xml</include>
        </includes>
      </resource>
    </resources>
    <plugins>
      <!-- Tests that start processes need the jars of the other modules. They are named *IT and run in
           verify, after the jars are built. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>processes</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The limits suite asserts that no election happens, so no other test may run beside it. -->
    <profile>
      <id>long</id>
      <build>
        <plugins>
          <!-- Failsafe adds to the summary of its second execution, which would keep the failures of earlier runs. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>earlier-summaries</id>
                <phase>pre-integration-test</phase>
                <goals>
                  <goal>clean</goal>
                </goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset>
                      <directory>${project.build.directory}/failsafe-reports</directory>
                      <includes>
                        <include>*-summary.xml</include>
                      </includes>
                    </fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <id>processes</id>
                <configuration>
                  <groups>(${test.groups}) &amp; !limits</groups>
                  <!-- Starts with the package "kill", so that no fork ends alone with a long class. -->
                  <runOrder>reversealphabetical</runOrder>
                </configuration>
              </execution>
              <execution>
                <id>limits</id>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
                <configuration>
                  <groups>(${test.groups}) &amp; limits</groups>
                  <forkCount>1</forkCount>
                  <argLine>${test.jvm} -Xmx2g</argLine>
                  <summaryFile>${project.build.directory}/failsafe-reports/limits-summary.xml</summaryFile>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

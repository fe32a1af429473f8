<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>simulation</artifactId>
  <description>A whole cluster in one thread: virtual time, disks and networks that fail, checkers</description>

  <properties>
    <!-- These tests never wait, so more JVMs would only add warm-up time. -->
    <test.forks.long>2</test.forks.long>
    <test.jvm.compiler.long>${test.jvm.c2}</test.jvm.compiler.long>
  </properties>

  <dependencies>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>raft</artifactId>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-server</artifactId>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-node</artifactId>
    </dependency>
    <dependency>
      <groupId>raftkv</groupId>
      <artifactId>kv-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <!-- To silence the nodes: thousands of them tell their stories. -->
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-core</artifactId>
    </dependency>
    <!-- To run the tests of other modules that catch rare planted bugs. -->
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

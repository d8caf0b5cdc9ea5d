<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot-node-parent</artifactId>
    <version>1.3.0</version>
  </parent>

  <artifactId>marmot-directory</artifactId>
  <name>Marmot directory</name>
  <description>The replication of a directory. Internal: depend on marmot-node.</description>

  <dependencies>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-raft-core</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-sqlite-cdc</artifactId>
    </dependency>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

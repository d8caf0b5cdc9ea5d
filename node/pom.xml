<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot</artifactId>
    <version>1.3.0</version>
  </parent>

  <artifactId>marmot-node-parent</artifactId>
  <packaging>pom</packaging>
  <name>Marmot node modules</name>

  <modules>
    <module>engine</module>
    <module>directory</module>
    <module>server</module>
    <module>app</module>
  </modules>

  <properties>
    <!-- The runnable jar and the packages go to its target directory, and all tests run in it. -->
    <node.directory>${project.basedir}/..</node.directory>
    <test.logging>${node.directory}/../config/logback-test.xml</test.logging>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <configuration>
            <workingDirectory>${node.directory}</workingDirectory>
            <systemPropertyVariables>
              <logback.configurationFile>${test.logging}</logback.configurationFile>
              <marmot.log.level>ERROR</marmot.log.level>
            </systemPropertyVariables>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

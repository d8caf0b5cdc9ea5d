<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot-node-parent</artifactId>
    <version>1.3.0</version>
  </parent>

  <artifactId>marmot-engine</artifactId>
  <name>Marmot engine</name>
  <description>The replication protocol. Internal: depend on marmot-node.</description>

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
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-generator-annprocess</artifactId>
      <version>${jmh.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The simulation runs long enough for the second compiler, which is done sooner when it inlines little. -->
          <argLine>-XX:+UseSerialGC -XX:MaxInlineLevel=4 -XX:FreqInlineSize=80 -XX:InlineSmallCode=800 -Xms256m</argLine>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- What the tests of the modules above share. They cannot be built without it, even when tests are skipped. -->
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <skip>false</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

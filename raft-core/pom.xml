<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot</artifactId>
    <version>1.3.0</version>
  </parent>

  <artifactId>marmot-raft-core</artifactId>
  <name>Marmot raft-core</name>

  <dependencies>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <!-- Only the source of the relocated copy below. -->
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server</artifactId>
      <optional>true</optional>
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
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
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
    <plugins>
      <plugin>
        <!--
          Ratis becomes dev.marmot.shaded.ratis before anything is compiled, so that code and tests see the classes
          that are shipped. The patches are listed in docs/internals/decisions.md#ratis.
        -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <id>relocate-ratis</id>
            <goals>
              <goal>shade</goal>
            </goals>
            <phase>generate-resources</phase>
            <configuration>
              <outputFile>${project.build.directory}/ratis-relocated.jar</outputFile>
              <artifactSet>
                <includes>
                  <include>org.apache.ratis:*</include>
                </includes>
                <excludes>
                  <exclude>dev.marmot:*</exclude>
                </excludes>
              </artifactSet>
              <relocations>
                <!-- The same Guava and protobuf as everybody else: fewer classes to ship, load and compile. -->
                <relocation>
                  <pattern>org.apache.ratis.thirdparty.com.google</pattern>
                  <shadedPattern>com.google</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.ratis</pattern>
                  <shadedPattern>dev.marmot.shaded.ratis</shadedPattern>
                </relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>org.apache.ratis:*</artifact>
                  <excludes>
                    <!-- Replaced by patches. -->
                    <exclude>org/apache/ratis/server/raftlog/segmented/BufferedWriteChannel.class</exclude>
                    <exclude>org/apache/ratis/util/AtomicFileOutputStream.class</exclude>
                    <exclude>org/apache/ratis/util/AwaitForSignal.class</exclude>
                    <exclude>org/apache/ratis/util/AwaitToRun*.class</exclude>
                    <exclude>org/apache/ratis/util/PureJavaCrc32C.class</exclude>
                    <exclude>org/apache/ratis/util/JmxRegister.class</exclude>
                    <exclude>org/apache/ratis/util/JvmPauseMonitor*.class</exclude>
                    <!-- The messages of Ratis' other transports, examples and tests. -->
                    <exclude>org/apache/ratis/proto/grpc/**</exclude>
                    <exclude>org/apache/ratis/proto/netty/**</exclude>
                    <exclude>org/apache/ratis/proto/Example*</exclude>
                    <exclude>org/apache/ratis/proto/FileTransferExample*</exclude>
                    <exclude>org/apache/ratis/test/**</exclude>
                    <exclude>*.proto</exclude>
                    <exclude>META-INF/**</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>unpack-ratis</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>process-resources</phase>
            <configuration>
              <target>
                <unzip dest="${project.build.outputDirectory}" src="${project.build.directory}/ratis-relocated.jar"/>
                <!-- Its license and notice go where its classes go. -->
                <unzip dest="${project.build.outputDirectory}" src="${org.apache.ratis:ratis-server:jar}">
                  <patternset includes="META-INF/LICENSE,META-INF/NOTICE"/>
                </unzip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- These tests wait for elections and time limits more than they work. -->
          <forkCount>4</forkCount>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

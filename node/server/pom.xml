<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot-node-parent</artifactId>
    <version>1.3.0</version>
  </parent>

  <artifactId>marmot-node</artifactId>
  <name>Marmot node</name>
  <description>A Marmot node as a library. The supported API is dev.marmot.node.embed.</description>

  <dependencies>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-directory</artifactId>
    </dependency>
    <dependency>
      <groupId>com.dynatrace.hash4j</groupId>
      <artifactId>hash4j</artifactId>
    </dependency>
    <dependency>
      <groupId>com.exceptionfactory.jagged</groupId>
      <artifactId>jagged-framework</artifactId>
    </dependency>
    <dependency>
      <groupId>com.exceptionfactory.jagged</groupId>
      <artifactId>jagged-x25519</artifactId>
    </dependency>
    <dependency>
      <groupId>io.nats</groupId>
      <artifactId>jnats</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-grpcio-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-grpcio-server</artifactId>
    </dependency>
    <dependency>
      <groupId>at.favre.lib</groupId>
      <artifactId>bcrypt</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jboss.logging</groupId>
      <artifactId>jboss-logging</artifactId>
    </dependency>
    <dependency>
      <groupId>org.wildfly.security</groupId>
      <artifactId>wildfly-elytron-x500-cert</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-otlp</artifactId>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
    </dependency>
    <dependency>
      <!-- This and the next ones come with Vert.x. They are named so that applications get our versions, too. -->
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-buffer</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-classes-quic</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http2</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http3</artifactId>
      <exclusions>
        <exclusion>
          <!-- As Vert.x does: nothing here speaks QUIC. -->
          <groupId>io.netty</groupId>
          <artifactId>netty-codec-native-quic</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler-proxy</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-resolver</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-resolver-dns</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-classes</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-codegen-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-codegen-json</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-engine</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-json-schema</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The page's libraries, without the rest of their packages. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>page-libraries</id>
            <goals>
              <goal>unpack</goal>
            </goals>
            <phase>generate-resources</phase>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>preact</artifactId>
                  <version>${preact.version}</version>
                  <includes>**/dist/preact.min.umd.js,**/dist/hooks.umd.js</includes>
                  <fileMappers>
                    <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper/>
                  </fileMappers>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>uplot</artifactId>
                  <version>${uplot.version}</version>
                  <includes>**/dist/uPlot.iife.min.js,**/dist/uPlot.min.css</includes>
                  <fileMappers>
                    <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper/>
                  </fileMappers>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.outputDirectory}/pane/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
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
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- A build is identified by its sources, so it needs no Git history and stays reproducible. -->
            <id>build-identity</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <target>
                <property name="sources" value="${project.build.directory}/identity/sources"/>
                <property name="package" value="${project.build.outputDirectory}/dev/marmot/node/cluster/start"/>
                <concat binary="true" destfile="${sources}">
                  <sort>
                    <fileset dir="${project.basedir}/../..">
                      <include name="pom.xml"/>
                      <include name="*/pom.xml"/>
                      <include name="*/src/main/**"/>
                      <include name="node/*/pom.xml"/>
                      <include name="node/*/src/main/**"/>
                      <include name="node/app/src/build/**"/>
                      <include name="node/app/src/dist/marmot.service"/>
                      <include name="scripts/marmot"/>
                    </fileset>
                  </sort>
                </concat>
                <checksum algorithm="SHA-256" file="${sources}" fileext=".sha256" forceoverwrite="true"/>
                <!-- An unchanged hash must not make Maven compile the next module again. -->
                <copy overwrite="true" todir="${package}">
                  <fileset file="${sources}.sha256">
                    <different targetdir="${package}"/>
                  </fileset>
                </copy>
              </target>
            </configuration>
          </execution>
          <execution>
            <!--
              Javadoc of the supported types only. The Javadoc plugin would read the internal ones from their sources;
              here they come from the class path.
            -->
            <id>javadoc</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>verify</phase>
            <configuration>
              <skip>${maven.javadoc.skip}</skip>
              <target>
                <property name="pages" value="${project.build.directory}/javadoc"/>
                <property name="pages.jar" value="${project.build.directory}/${project.build.finalName}-javadoc.jar"/>
                <delete dir="${pages}"/>
                <javadoc classpathref="maven.compile.classpath" destdir="${pages}" encoding="UTF-8" failonerror="true" windowtitle="Marmot ${project.version}">
                  <arg line="-quiet -notimestamp -Xdoclint:all,-missing -J-XX:TieredStopAtLevel=1"/>
                  <sourcefiles>
                    <fileset dir="${project.build.sourceDirectory}/dev/marmot/node">
                      <include name="embed/*.java"/>
                      <include name="config/ConfigFault.java"/>
                      <include name="config/InvalidConfigException.java"/>
                      <include name="control/ControlException.java"/>
                      <include name="feed/event/ChangeEvent.java"/>
                      <include name="feed/sink/ChangeSink.java"/>
                      <include name="feed/sink/SinkContext.java"/>
                      <include name="feed/sink/SinkSpec.java"/>
                    </fileset>
                  </sourcefiles>
                </javadoc>
                <jar basedir="${pages}" destfile="${pages.jar}"/>
                <attachartifact classifier="javadoc" file="${pages.jar}" type="jar"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

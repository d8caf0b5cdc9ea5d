<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot-node-parent</artifactId>
    <version>1.0.0</version>
  </parent>

  <artifactId>marmot-app</artifactId>
  <name>Marmot program</name>
  <description>The marmot command: builds node/target/marmot.jar and the packages.</description>

  <properties>
    <test.logging>${project.basedir}/src/main/resources/logback.xml</test.logging>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-node</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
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
      <!-- Named here for the bill of materials; marmot-raft-core has a relocated copy. -->
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Named here for the bill of materials; marmot-node has a few files of it. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>preact</artifactId>
      <version>${preact.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Named here for the bill of materials; marmot-node has a few files of it. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>uplot</artifactId>
      <version>${uplot.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-engine</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.marmot</groupId>
      <artifactId>marmot-node</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.github.siom79.japicmp</groupId>
      <artifactId>japicmp</artifactId>
      <version>${japicmp.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <!-- For XML reports. -->
          <groupId>org.glassfish.jaxb</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>axe-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Clusters wait for elections and time limits: two at a time keep two processors busy. -->
          <forkCount>2</forkCount>
          <workingDirectory>${node.directory}</workingDirectory>
          <runOrder>alphabetical</runOrder>
          <systemPropertyVariables>
            <axe.version>${axe.version}</axe.version>
            <first.port>${surefire.forkNumber}0000</first.port>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <excludedGroups>alone</excludedGroups>
            </configuration>
          </execution>
          <execution>
            <!-- These fill both processors by themselves, or judge how soon something happens. -->
            <id>alone</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <forkCount>1</forkCount>
              <groups>alone</groups>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputFile>${node.directory}/target/marmot.jar</outputFile>
              <artifactSet>
                <excludes>
                  <exclude>org.apache.ratis:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <!-- The build has made newer ones of its classes. -->
                  <artifact>info.picocli:picocli</artifact>
                  <excludes>
                    <exclude>picocli/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.google.guava:guava</artifact>
                  <excludes>
                    <exclude>com/google/common/eventbus/**</exclude>
                    <exclude>com/google/common/graph/**</exclude>
                    <exclude>com/google/common/reflect/**</exclude>
                    <exclude>com/google/common/net/InternetDomainName*</exclude>
                    <exclude>com/google/thirdparty/**</exclude>
                    <exclude>com/google/common/util/concurrent/ClosingFuture*</exclude>
                    <exclude>com/google/common/util/concurrent/CycleDetectingLockFactory*</exclude>
                    <exclude>com/google/common/util/concurrent/ServiceManager*</exclude>
                    <exclude>com/google/common/util/concurrent/AbstractScheduledService*</exclude>
                    <exclude>com/google/common/collect/ArrayTable*</exclude>
                    <exclude>com/google/common/collect/TreeRangeMap*</exclude>
                    <exclude>com/google/common/collect/HashBiMap*</exclude>
                    <exclude>com/google/common/collect/TreeMultiset*</exclude>
                    <exclude>com/google/common/collect/LinkedListMultimap*</exclude>
                    <exclude>com/google/common/collect/MinMaxPriorityQueue*</exclude>
                    <exclude>com/google/common/base/Functions*</exclude>
                    <exclude>com/google/common/collect/AbstractBiMap*</exclude>
                    <exclude>com/google/common/collect/CompactHashMap*</exclude>
                    <exclude>com/google/common/collect/ConcurrentHashMultiset*</exclude>
                    <exclude>com/google/common/collect/DenseImmutableTable*</exclude>
                    <exclude>com/google/common/collect/ImmutableSortedMultiset*</exclude>
                    <exclude>com/google/common/collect/LinkedHashMultimap*</exclude>
                    <exclude>com/google/common/collect/StandardTable*</exclude>
                    <exclude>com/google/common/collect/Tables*</exclude>
                    <exclude>com/google/common/collect/TreeTraverser*</exclude>
                    <exclude>com/google/common/hash/BloomFilter*</exclude>
                    <exclude>com/google/common/io/MoreFiles*</exclude>
                    <exclude>com/google/common/math/Quantiles*</exclude>
                    <exclude>com/google/common/net/MediaType*</exclude>
                    <exclude>com/google/common/primitives/Immutable*Array*</exclude>
                    <exclude>com/google/common/primitives/UnsignedBytes*</exclude>
                    <exclude>com/google/common/util/concurrent/AbstractService*</exclude>
                    <exclude>com/google/common/util/concurrent/Striped*</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.google.api.grpc:proto-google-common-protos</artifact>
                  <includes>
                    <include>com/google/api/Annotations*</include>
                    <include>com/google/api/CustomHttp*</include>
                    <include>com/google/api/Http*</include>
                    <include>com/google/rpc/Status*</include>
                  </includes>
                </filter>
                <filter>
                  <!-- JSON is written by others. -->
                  <artifact>com.google.protobuf:protobuf-java-util</artifact>
                  <excludes>
                    <exclude>com/google/protobuf/util/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.google.code.gson:gson</artifact>
                  <excludes>
                    <exclude>com/google/gson/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.netty:netty-codec-http</artifact>
                  <excludes>
                    <exclude>io/netty/handler/codec/rtsp/**</exclude>
                    <exclude>io/netty/handler/codec/spdy/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.micrometer:micrometer-core</artifact>
                  <excludes>
                    <exclude>io/micrometer/core/instrument/binder/cache/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/commonspool2/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/db/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/grpc/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/h*/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/jersey/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/jetty/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/jpa/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/k*/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/mongodb/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/n*/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/okhttp3/**</exclude>
                    <exclude>io/micrometer/core/instrument/binder/tomcat/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- This and the next four: parts that no class in use refers to. -->
                  <artifact>com.google.protobuf:protobuf-java</artifact>
                  <excludes>
                    <exclude>com/google/protobuf/compiler/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.dynatrace.hash4j:hash4j</artifact>
                  <excludes>
                    <exclude>com/dynatrace/hash4j/distinctcount/**</exclude>
                    <exclude>com/dynatrace/hash4j/similarity/**</exclude>
                    <exclude>com/dynatrace/hash4j/util/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.nats:jnats</artifact>
                  <excludes>
                    <exclude>io/nats/service/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.netty:netty-codec-compression</artifact>
                  <excludes>
                    <exclude>io/netty/handler/codec/compression/Bzip2*</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.netty:netty-transport</artifact>
                  <excludes>
                    <exclude>io/netty/channel/pool/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- Only metrics are pushed. -->
                  <artifact>io.micrometer:micrometer-registry-otlp</artifact>
                  <excludes>
                    <exclude>**/exporter/**/logs/**</exclude>
                    <exclude>**/exporter/**/trace*/**</exclude>
                    <exclude>**/proto/**/profiles/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- Metrics are asked for as text. -->
                  <artifact>io.prometheus:prometheus-metrics-exposition-formats</artifact>
                  <excludes>
                    <exclude>io/prometheus/**</exclude>
                  </excludes>
                </filter>
                <!-- Native libraries for Linux, Alpine and macOS on 64-bit processors of Intel and ARM. -->
                <filter>
                  <artifact>org.xerial:sqlite-jdbc</artifact>
                  <excludes>
                    <exclude>org/sqlite/native/*/arm/**</exclude>
                    <exclude>org/sqlite/native/*/armv*/**</exclude>
                    <exclude>org/sqlite/native/*/ppc64/**</exclude>
                    <exclude>org/sqlite/native/*/riscv64/**</exclude>
                    <exclude>org/sqlite/native/*/x86/**</exclude>
                    <exclude>org/sqlite/native/FreeBSD/**</exclude>
                    <exclude>org/sqlite/native/Linux-Android/**</exclude>
                    <exclude>org/sqlite/native/Windows/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>com.github.luben:zstd-jni</artifact>
                  <excludes>
                    <exclude>aix/**</exclude>
                    <exclude>freebsd/**</exclude>
                    <exclude>linux/arm/**</exclude>
                    <exclude>linux/i386/**</exclude>
                    <exclude>linux/loongarch64/**</exclude>
                    <exclude>linux/mips64/**</exclude>
                    <exclude>linux/ppc64*/**</exclude>
                    <exclude>linux/riscv64/**</exclude>
                    <exclude>linux/s390x/**</exclude>
                    <exclude>win/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>**/package-info.class</exclude>
                    <!-- Packages that no class in use refers to. -->
                    <exclude>com/dynatrace/hash4j/consistent/*</exclude>
                    <exclude>com/fasterxml/jackson/core/filter/*</exclude>
                    <exclude>com/google/common/escape/*</exclude>
                    <exclude>io/micrometer/core/aop/*</exclude>
                    <exclude>io/micrometer/core/instrument/dropwizard/*</exclude>
                    <exclude>io/netty/channel/local/*</exclude>
                    <exclude>io/netty/channel/oio/*</exclude>
                    <exclude>io/netty/channel/socket/oio/*</exclude>
                    <exclude>io/netty/handler/codec/http/cors/*</exclude>
                    <exclude>io/netty/handler/codec/serialization/*</exclude>
                    <exclude>io/netty/handler/codec/socks/*</exclude>
                    <exclude>io/netty/handler/ipfilter/*</exclude>
                    <exclude>io/netty/handler/pcap/*</exclude>
                    <exclude>io/prometheus/metrics/core/metrics/*</exclude>
                    <exclude>io/smallrye/common/expression/*</exclude>
                    <exclude>io/smallrye/common/function/*</exclude>
                    <exclude>io/smallrye/common/net/*</exclude>
                    <exclude>org/wildfly/common/archive/*</exclude>
                    <exclude>org/wildfly/common/context/*</exclude>
                    <exclude>org/wildfly/common/function/*</exclude>
                    <exclude>org/wildfly/common/ref/*</exclude>
                    <exclude>org/wildfly/common/rpc/*</exclude>
                    <!-- Annotations that only compilers read. -->
                    <exclude>android/annotation/**</exclude>
                    <exclude>javax/annotation/**</exclude>
                    <exclude>META-INF/resources/webjars/**</exclude>
                    <exclude>META-INF/versions/**/module-info.class</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>**/*.proto</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>dev.marmot.node.cli.Main</mainClass>
                  <manifestEntries>
                    <Implementation-Title>Marmot</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Multi-Release>true</Multi-Release>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Behind the shading: the packages take its jar with this plugin, in the same phase. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <dependencies>
          <dependency>
            <groupId>org.ow2.asm</groupId>
            <artifactId>asm</artifactId>
            <version>${asm.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>newer-bytecode</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <target>
                <java failonerror="true" fork="true" sourcefile="${project.basedir}/src/build/NewerBytecode.java">
                  <jvmarg value="-XX:TieredStopAtLevel=1"/>
                  <classpath>
                    <path refid="maven.plugin.classpath"/>
                    <pathelement location="${info.picocli:picocli:jar}"/>
                  </classpath>
                  <arg value="${info.picocli:picocli:jar}"/>
                  <arg value="${project.build.outputDirectory}"/>
                </java>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What users install: the program with its own Java, as an archive and as a package of Debian. -->
      <id>dist</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <phase>prepare-package</phase>
                <configuration>
                  <projectType>application</projectType>
                  <includeProvidedScope>false</includeProvidedScope>
                  <outputFormat>json</outputFormat>
                  <outputName>marmot.cdx</outputName>
                  <skipAttach>true</skipAttach>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>runtime</id>
                <goals>
                  <goal>run</goal>
                </goals>
                <phase>package</phase>
                <configuration>
                  <exportAntProperties>true</exportAntProperties>
                  <target>
                    <property name="dist" value="${project.build.directory}/dist"/>
                    <condition else="amd64" property="dist.architecture" value="arm64">
                      <os arch="aarch64"/>
                    </condition>
                    <condition else="linux-${dist.architecture}" property="dist.system" value="macos-${dist.architecture}">
                      <os family="mac"/>
                    </condition>
                    <delete dir="${dist}"/>
                    <exec executable="${java.home}/bin/jlink" failonerror="true">
                      <arg value="--output"/>
                      <arg value="${dist}/runtime"/>
                      <arg value="--add-modules"/>
                      <arg value="java.desktop,java.instrument,java.management,java.naming,java.net.http,java.sql,jdk.crypto.ec,jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported"/>
                      <arg value="--strip-debug"/>
                      <arg value="--no-header-files"/>
                      <arg value="--no-man-pages"/>
                      <arg value="--compress=2"/>
                    </exec>
                    <!-- The launcher's archive for faster starts builds on this one, which jlink leaves out. -->
                    <exec executable="${dist}/runtime/bin/java" failonerror="true">
                      <arg value="-Xshare:dump"/>
                    </exec>
                    <copy file="${node.directory}/target/marmot.jar" todir="${dist}/lib"/>
                    <copy file="${node.directory}/../scripts/marmot" todir="${dist}/bin"/>
                    <copy file="${project.build.directory}/marmot.cdx.json" todir="${dist}"/>
                    <chmod file="${dist}/bin/marmot" perm="755"/>
                    <copy todir="${dist}">
                      <fileset dir="${node.directory}/.." includes="LICENSE,CHANGELOG.md,README.md,docs/**"/>
                    </copy>
                    <copy todir="${dist}/examples">
                      <fileset dir="${project.basedir}/src/dist" includes="marmot.*,*.yaml,Dockerfile,helm/**"/>
                    </copy>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <executions>
              <execution>
                <id>archive</id>
                <goals>
                  <goal>single</goal>
                </goals>
                <phase>package</phase>
                <configuration>
                  <finalName>marmot-${project.version}</finalName>
                  <outputDirectory>${node.directory}/target</outputDirectory>
                  <attach>false</attach>
                  <descriptors>
                    <descriptor>src/dist/archive.xml</descriptor>
                  </descriptors>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.vafer</groupId>
            <artifactId>jdeb</artifactId>
            <executions>
              <execution>
                <id>deb</id>
                <goals>
                  <goal>jdeb</goal>
                </goals>
                <phase>package</phase>
                <configuration>
                  <deb>${node.directory}/target/marmot_${project.version}_${dist.architecture}.deb</deb>
                  <controlDir>${project.basedir}/src/dist/deb</controlDir>
                  <attach>false</attach>
                  <skipPOMs>false</skipPOMs>
                  <dataSet>
                    <data>
                      <src>${project.build.directory}/dist</src>
                      <type>directory</type>
                      <excludes>bin/**,runtime/bin/**,runtime/lib/jspawnhelper</excludes>
                      <mapper>
                        <type>perm</type>
                        <prefix>/opt/marmot</prefix>
                      </mapper>
                    </data>
                    <data>
                      <src>${project.build.directory}/dist</src>
                      <type>directory</type>
                      <includes>bin/**,runtime/bin/**,runtime/lib/jspawnhelper</includes>
                      <mapper>
                        <type>perm</type>
                        <prefix>/opt/marmot</prefix>
                        <filemode>755</filemode>
                      </mapper>
                    </data>
                    <data>
                      <type>link</type>
                      <linkName>/usr/bin/marmot</linkName>
                      <linkTarget>/opt/marmot/bin/marmot</linkTarget>
                      <symlink>true</symlink>
                    </data>
                    <data>
                      <src>${project.basedir}/src/dist/marmot.service</src>
                      <type>file</type>
                      <mapper>
                        <type>perm</type>
                        <prefix>/lib/systemd/system</prefix>
                      </mapper>
                    </data>
                    <data>
                      <src>${project.basedir}/src/dist/marmot.1</src>
                      <type>file</type>
                      <mapper>
                        <type>perm</type>
                        <prefix>/usr/share/man/man1</prefix>
                      </mapper>
                    </data>
                    <data>
                      <src>${project.basedir}/src/dist/marmot.yaml</src>
                      <type>file</type>
                      <conffile>true</conffile>
                      <mapper>
                        <type>perm</type>
                        <prefix>/etc/marmot</prefix>
                      </mapper>
                    </data>
                  </dataSet>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

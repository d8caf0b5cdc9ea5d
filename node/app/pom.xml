<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.marmot</groupId>
    <artifactId>marmot-node-parent</artifactId>
    <version>1.3.0</version>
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
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>src/dist</directory>
        <includes>
          <include>marmot.service</include>
        </includes>
      </resource>
    </resources>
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
              <groups>alone &amp; (${test.tags})</groups>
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
                  <!-- Annotations that only compilers read. -->
                  <exclude>com.google.code.findbugs:jsr305</exclude>
                  <exclude>org.codehaus.mojo:animal-sniffer-annotations</exclude>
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
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/resources/webjars/**</exclude>
                    <exclude>META-INF/versions/**/module-info.class</exclude>
                    <exclude>module-info.class</exclude>

                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <encoding>UTF-8</encoding>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>dev.marmot.node.control.cli.Main</mainClass>
                  <manifestEntries>
                    <Implementation-Title>Marmot</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                    <Multi-Release>true</Multi-Release>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Enable-Final-Field-Mutation>ALL-UNNAMED</Enable-Final-Field-Mutation>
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
      <properties>
        <licenses.directory>${project.build.directory}/licenses</licenses.directory>
      </properties>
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
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>list-licenses</id>
                <goals>
                  <goal>add-third-party</goal>
                </goals>
                <phase>prepare-package</phase>
                <configuration>
                  <outputDirectory>${licenses.directory}</outputDirectory>
                  <excludedScopes>test,provided</excludedScopes>
                  <excludedGroups>dev\.marmot</excludedGroups>
                  <excludedArtifacts>jsr305|animal-sniffer-annotations</excludedArtifacts>
                  <failOnMissing>true</failOnMissing>
                  <force>true</force>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>own-licenses</id>
                <goals>
                  <goal>unpack-dependencies</goal>
                </goals>
                <phase>prepare-package</phase>
                <configuration>
                  <outputDirectory>${licenses.directory}/libraries</outputDirectory>
                  <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
                  <stripVersion>true</stripVersion>
                  <stripType>true</stripType>
                  <includeScope>runtime</includeScope>
                  <excludeGroupIds>dev.marmot</excludeGroupIds>
                  <includes>**/*LICENSE*,**/*NOTICE*,META-INF/license*/**,META-INF/AL2.0</includes>
                  <overWriteReleases>true</overWriteReleases>
                </configuration>
              </execution>
              <execution>
                <!-- For the libraries whose jars have no licence file; see src/dist/NOTICE. -->
                <id>standard-licenses</id>
                <goals>
                  <goal>unpack</goal>
                </goals>
                <phase>prepare-package</phase>
                <configuration>
                  <artifactItems>
                    <artifactItem>
                      <groupId>org.codehaus.mojo</groupId>
                      <artifactId>license-maven-plugin</artifactId>
                      <version>${license-plugin.version}</version>
                      <includes>META-INF/licenses/**</includes>
                    </artifactItem>
                  </artifactItems>
                  <outputDirectory>${project.build.directory}/standard-licenses</outputDirectory>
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
                      <arg value="java.instrument,java.management,java.naming,java.net.http,java.sql,jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported"/>
                      <arg value="--strip-debug"/>
                      <arg value="--no-header-files"/>
                      <arg value="--no-man-pages"/>
                      <arg value="--compress=zip-6"/>
                    </exec>
                    <!-- The launcher's archive for faster starts builds on this one, which jlink leaves out. -->
                    <exec executable="${dist}/runtime/bin/java" failonerror="true">
                      <arg value="-Xshare:dump"/>
                    </exec>
                    <copy file="${node.directory}/target/marmot.jar" todir="${dist}/lib"/>
                    <copy file="${node.directory}/../scripts/marmot" todir="${dist}/bin"/>
                    <java classpath="${dist}/lib/marmot.jar" failonerror="true" fork="true" sourcefile="${project.basedir}/src/build/BillOfMaterials.java">
                      <arg value="${project.build.directory}/marmot.cdx.json"/>
                      <arg value="${dist}/marmot.cdx.json"/>
                      <arg value="${dist}/lib/marmot.jar"/>
                      <arg value="${io.netty:netty-common:jar}"/>
                    </java>
                    <chmod file="${dist}/bin/marmot" perm="755"/>
                    <copy todir="${dist}">
                      <fileset dir="${node.directory}/.." includes="LICENSE,CHANGELOG.md,README.md,docs/**"/>
                    </copy>
                    <property name="texts" value="${project.build.directory}/standard-licenses/META-INF/licenses"/>
                    <copy includeEmptyDirs="false" todir="${dist}/licenses">
                      <fileset dir="${licenses.directory}"/>
                      <fileset file="${project.basedir}/src/dist/NOTICE"/>
                    </copy>
                    <copy file="${texts}/apache_v2/license.txt" tofile="${dist}/licenses/Apache-2.0.txt"/>
                    <copy file="${texts}/epl_only_v2/license.txt" tofile="${dist}/licenses/EPL-2.0.txt"/>
                    <copy file="${texts}/bsd_2/license.txt.ftl" tofile="${dist}/licenses/BSD-2-Clause.txt"/>
                    <copy file="${texts}/bsd_3/license.txt.ftl" tofile="${dist}/licenses/BSD-3-Clause.txt"/>
                    <replaceregexp byline="true" match="^Copyright .*" replace="Copyright: see NOTICE">
                      <fileset dir="${dist}/licenses" includes="BSD-*"/>
                    </replaceregexp>
                    <replaceregexp file="${dist}/licenses/BSD-3-Clause.txt" match=".\{organizationName\}" replace="copyright holder"/>
                    <concat destfile="${project.build.directory}/copyright">
                      <fileset file="${node.directory}/../LICENSE"/>
                      <footer>${line.separator}The licences of the bundled libraries are in /opt/marmot/licenses.${line.separator}</footer>
                    </concat>
                    <copy todir="${dist}/examples">
                      <fileset dir="${project.basedir}/src/dist" includes="marmot.*,*.yaml,Dockerfile,helm/**"/>
                    </copy>
                    <condition property="jdeb.skip" value="true">
                      <not>
                        <available file="/usr/bin/dpkg-shlibdeps"/>
                      </not>
                    </condition>
                    <echo xmlns:if="ant:if" message="No .deb is built: that needs dpkg-shlibdeps, from Debian's dpkg-dev, and no -Djdeb.skip." if:true="${jdeb.skip}"></echo>
                    <exec xmlns:unless="ant:unless" executable="${project.basedir}/src/build/deb-depends.sh" failonerror="true" logError="true" outputproperty="dist.depends" unless:true="${jdeb.skip}">
                      <env key="JAR" value="${java.home}/bin/jar"/>
                      <arg value="${dist}"/>
                      <arg value="${project.build.directory}/deb-depends"/>
                    </exec>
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
                      <type>files</type>
                      <paths>
                        <path>${project.build.directory}/copyright</path>
                      </paths>
                      <dst>/usr/share/doc/marmot</dst>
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

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>raftkv</groupId>
  <artifactId>raftkv-parent</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>raftkv</name>
  <description>A replicated key-value store on Raft</description>

  <modules>
    <module>proto</module>
    <module>kv-shared</module>
    <module>kv-s3</module>
    <module>raft</module>
    <module>kv-node</module>
    <module>kv-server</module>
    <module>kv-client</module>
    <module>kv-testing</module>
    <module>simulation</module>
    <module>kv-cli</module>
    <module>kv-spring-boot-starter</module>
    <module>examples</module>
    <module>bench</module>
    <module>e2e</module>
  </modules>

  <properties>
    <!-- The product's version. VersionIT checks the files that cannot refer to it. -->
    <revision>1.10.0</revision>

    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The same commit gives the same jars, byte for byte. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>25</maven.compiler.release>
    <!-- Of proto, kv-client and the starter, which run inside other people's applications. -->
    <library.release>17</library.release>

    <!-- Not all artifacts of 1.87.0 resolve. -->
    <grpc.version>1.86.0</grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- Generated classes refuse an older runtime, so this is the oldest protobuf that users of kv-client
         can have. An older protoc omits the superclass GeneratedFile, which the released classes have. -->
    <protoc.version>4.32.1</protoc.version>
    <!-- Likewise, it matches the oldest gRPC that they can have. -->
    <protoc-gen-grpc.version>1.83.1</protoc-gen-grpc.version>
    <guava.version>33.8.0-jre</guava.version>
    <!-- Guava needs a newer one than gRPC brings. -->
    <errorprone-annotations.version>2.54.0</errorprone-annotations.version>
    <jspecify.version>1.0.1</jspecify.version>
    <log4j.version>2.26.1</log4j.version>
    <jline.version>4.7.1</jline.version>
    <java-diff-utils.version>4.18</java-diff-utils.version>
    <spring-security.version>7.2.1</spring-security.version>
    <picocli.version>4.7.7</picocli.version>
    <!-- The native jars of 2.6.0 do not resolve. -->
    <corretto-crypto.version>2.5.0</corretto-crypto.version>
    <gson.version>2.15.0</gson.version>
    <!-- Of kv-server and kv-cli. It is not managed, so that Spring Boot's modules keep Boot's version. -->
    <snakeyaml.version>2.7</snakeyaml.version>
    <!-- Of kv-cli, and not managed for the same reason. -->
    <jackson.version>3.3.1</jackson.version>
    <!-- Of kv-s3 alone. -->
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <!-- Of kv-spring-boot-starter and examples alone. Spring Integration is the version that Boot manages. -->
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-boot3.version>3.5.16</spring-boot3.version>
    <micrometer.version>1.18.1</micrometer.version>
    <spring-integration.version>7.2.1</spring-integration.version>
    <jackson-annotations.version>2.23</jackson-annotations.version>
    <slf4j.version>2.0.20</slf4j.version>
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <!-- Only for tests, as a real client of etcd. A dependency of 0.8.8 does not resolve. -->
    <jetcd.version>0.8.7</jetcd.version>

    <checkstyle.version>14.6.0</checkstyle.version>
    <errorprone.version>2.54.0</errorprone.version>
    <!-- The runnable jars of 0.27.0 and 1.1.0 do not resolve. -->
    <japicmp.version>0.26.1</japicmp.version>
    <nullaway.version>0.14.4</nullaway.version>
    <google-java-format.version>2.0.0</google-java-format.version>

    <config.directory>${maven.multiModuleProjectDirectory}/config</config.directory>
    <!-- Profile "lint" checks the comments, which slows the compiler down. -->
    <doclint>-Xdoclint:none</doclint>
    <lint.categories>-Xlint:all</lint.categories>
    <!-- Netty uses both, and Java would warn. -->
    <test.jvm.native>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.native>
    <!-- Most tests run faster without C2. Turning it off also shrinks the default code cache to 48 MB. Modules whose
         long tests compute for minutes use C2, with less inlining, because each fork compiles the same code again. -->
    <test.jvm.c1>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m</test.jvm.c1>
    <test.jvm.c2>-XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6</test.jvm.c2>
    <test.jvm.compiler>${test.jvm.c1}</test.jvm.compiler>
    <test.jvm.compiler.long>${test.jvm.c1}</test.jvm.compiler.long>
    <!-- Huge pages save page faults. Only Linux knows the option, and it would warn where they are disabled. -->
    <test.jvm.pages>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off</test.jvm.pages>
    <!-- Saves time. The libraries that run in users' JVMs and the example clear this property, because the
         verifier loads classes that the code never uses, which may be absent there. -->
    <test.jvm.unverified>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.jvm.unverified>
    <!-- Avoids a full GC each time the metaspace grows. -->
    <test.jvm.classes>${test.jvm.unverified} -XX:MetaspaceSize=128m</test.jvm.classes>
    <test.jvm>-Xmx768m -XX:+UseSerialGC ${test.jvm.classes} ${test.jvm.compiler} ${test.jvm.pages} ${test.jvm.native}</test.jvm>
    <!-- How many JVMs run a module's tests. Each one loads and compiles the same code again, which costs more
         than most default tests do. Only the large modules that others wait for get two, because nothing else
         can be built meanwhile. Many long tests wait, so they get more JVMs than there are cores. -->
    <test.forks.default>1</test.forks.default>
    <test.forks.long>3</test.forks.long>
    <test.forks>${test.forks.default}</test.forks>
    <!-- Tests provoke faults, so their output goes to target/*-reports/CLASS-output.txt. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- Selects tests by tag. Profile "long" runs those that are excluded here. -->
    <test.groups/>
    <test.excluded.groups>long,release</test.excluded.groups>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.apache.logging.log4j</groupId>
        <artifactId>log4j-bom</artifactId>
        <version>${log4j.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- gRPC and protobuf ask for different versions: this one satisfies both. -->
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${errorprone-annotations.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jline</groupId>
        <artifactId>jline-reader</artifactId>
        <version>${jline.version}</version>
        <exclusions>
          <!-- Native libraries. JLine calls stty instead. -->
          <exclusion>
            <groupId>org.jline</groupId>
            <artifactId>jline-native</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.github.java-diff-utils</groupId>
        <artifactId>java-diff-utils</artifactId>
        <version>${java-diff-utils.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-shared</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-testing</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>kv-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>simulation</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>raftkv</groupId>
        <artifactId>bench</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <!-- The build needs no annotation processor, and log4j-core's would warn. -->
            <proc>none</proc>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <arg>-Werror</arg>
              <arg>${doclint}</arg>
              <arg>${lint.categories}</arg>
              <!-- Concatenate with StringBuilder; invokedynamic slows startup. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>${test.jvm}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <forkCount>${test.forks}</forkCount>
            <groups>${test.groups}</groups>
            <excludedGroups>${test.excluded.groups}</excludedGroups>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>${test.jvm}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <forkCount>${test.forks}</forkCount>
            <groups>${test.groups}</groups>
            <excludedGroups>${test.excluded.groups}</excludedGroups>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <addMavenDescriptor>false</addMavenDescriptor>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>1.10.2</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>license-maven-plugin</artifactId>
          <version>2.11.1</version>
        </plugin>
        <plugin>
          <groupId>org.vafer</groupId>
          <artifactId>jdeb</artifactId>
          <version>1.15</version>
        </plugin>
        <!-- Sets build.commit for the manifest below, unless git or .git is missing. An unpacked source
             archive may lie inside another repository, so git must not search for one. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <!-- 3.2.0 prints a warning for each property of the project when it exports its own. -->
          <version>3.1.0</version>
          <executions>
            <execution>
              <id>commit</id>
              <phase>prepare-package</phase>
              <goals>
                <goal>run</goal>
              </goals>
              <configuration>
                <exportAntProperties>true</exportAntProperties>
                <target>
                  <exec executable="git" dir="${project.basedir}/.." failifexecutionfails="false"
                        resultproperty="git.result" outputproperty="git.output" errorproperty="git.error">
                    <arg line="--git-dir=.git describe --always --dirty --abbrev=8 --exclude=*"/>
                  </exec>
                  <condition property="build.commit" value="${git.output}">
                    <equals arg1="${git.result}" arg2="0"/>
                  </condition>
                </target>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <!-- One runnable jar beside the module's own: target/<module>.jar. Other modules depend on
             the plain jar, so that they do not get gRPC twice. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
          <executions>
            <execution>
              <id>runnable-jar</id>
              <phase>package</phase>
              <goals>
                <goal>shade</goal>
              </goals>
              <configuration>
                <outputFile>${project.build.directory}/${project.artifactId}.jar</outputFile>
                <!-- The plugin has no property of its own for this. -->
                <skip>${maven.shade.skip}</skip>
                <createDependencyReducedPom>false</createDependencyReducedPom>
                <filters>
                  <filter>
                    <artifact>*:*</artifact>
                    <excludes>
                      <exclude>META-INF/MANIFEST.MF</exclude>
                      <exclude>META-INF/LICENSE*</exclude>
                      <exclude>META-INF/NOTICE*</exclude>
                      <exclude>META-INF/DEPENDENCIES</exclude>
                      <exclude>**/module-info.class</exclude>
                      <!-- Netty's native TLS is unused; see NodeTls. -->
                      <exclude>META-INF/native/*netty_tcnative*</exclude>
                      <!-- Corretto's provider: its library is in the packages' runtime, and NativeCrypto installs it. -->
                      <exclude>**/libamazonCorrettoCryptoProvider.so</exclude>
                      <exclude>META-INF/PROVIDER.*</exclude>
                      <exclude>META-INF/services/java.security.Provider</exclude>
                    </excludes>
                  </filter>
                </filters>
                <transformers>
                  <!-- Without it gRPC's providers overwrite each other and no address resolves. -->
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                    <mainClass>${main.class}</mainClass>
                    <manifestEntries>
                      <Multi-Release>true</Multi-Release>
                      <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                      <Implementation-Version>${project.version}</Implementation-Version>
                      <!-- Left out if the commit is unknown. -->
                      <Build-Commit>${build.commit}</Build-Commit>
                    </manifestEntries>
                  </transformer>
                </transformers>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-checkstyle-plugin</artifactId>
          <version>3.6.0</version>
          <dependencies>
            <dependency>
              <groupId>com.puppycrawl.tools</groupId>
              <artifactId>checkstyle</artifactId>
              <version>${checkstyle.version}</version>
            </dependency>
          </dependencies>
          <configuration>
            <configLocation>${config.directory}/checkstyle.xml</configLocation>
            <propertyExpansion>config.directory=${config.directory}</propertyExpansion>
            <!-- Listed explicitly, to exclude generated code. -->
            <sourceDirectories>
              <sourceDirectory>${project.build.sourceDirectory}</sourceDirectory>
            </sourceDirectories>
            <testSourceDirectories>
              <testSourceDirectory>${project.build.testSourceDirectory}</testSourceDirectory>
            </testSourceDirectories>
            <includeTestSourceDirectory>true</includeTestSourceDirectory>
            <violationSeverity>warning</violationSeverity>
            <logViolationsToConsole>true</logViolationsToConsole>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <includes>
                <include>src/main/java/**/*.java</include>
                <include>src/test/java/**/*.java</include>
                <include>dist/cache/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <!-- Maven 3 would install the poms with an unresolved revision, which other builds cannot use. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>installed-pom</id>
            <phase>verify</phase>
            <goals>
              <goal>flatten</goal>
            </goals>
            <configuration>
              <flattenMode>resolveCiFriendliesOnly</flattenMode>
              <updatePomFile>true</updatePomFile>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <flattenedPomFilename>installed-pom.xml</flattenedPomFilename>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>rules</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[25,)</version>
                </requireJavaVersion>
                <requireUpperBoundDeps/>
                <banDuplicatePomDependencyVersions/>
                <requirePluginVersions>
                  <unCheckedPluginList>org.apache.maven.plugins:maven-site-plugin</unCheckedPluginList>
                </requirePluginVersions>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Builds the tarball and the Debian package. -->
    <profile>
      <id>dist</id>
      <modules>
        <module>dist</module>
      </modules>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>platform</id>
                <inherited>false</inherited>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireOS>
                      <name>linux</name>
                      <message>-Pdist needs Linux. To build the programs here, run: mvn -B -DskipTests package</message>
                    </requireOS>
                    <requireJavaVersion>
                      <version>[25,26)</version>
                      <message>-Pdist needs JDK 25, because the launcher's options for the AOT cache exist only there.</message>
                    </requireJavaVersion>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Only the tests with the tag "long". Those that also have the tag "release" are left to .ci/release. -->
    <profile>
      <id>long</id>
      <properties>
        <test.groups>long</test.groups>
        <test.forks>${test.forks.long}</test.forks>
        <test.jvm.compiler>${test.jvm.compiler.long}</test.jvm.compiler>
        <test.excluded.groups>release</test.excluded.groups>
      </properties>
    </profile>
    <!-- Tests selected with -Dtest print to the console; the demonstrations rely on this. -->
    <profile>
      <id>selected-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <!-- Formatting, sizes, and Error Prone and NullAway as errors. Compiles into a directory of its own: in
         the usual one everything would be up to date, so nothing would be compiled or linted. -->
    <profile>
      <id>lint</id>
      <properties>
        <doclint>-Xdoclint:all,-missing</doclint>
        <!-- log4j's classes name annotations that are not on the class path. -->
        <lint.categories>-Xlint:all,-classfile</lint.categories>
        <!-- Linting runs nothing. Failsafe ignores skipTests. -->
        <skipITs>true</skipITs>
        <maven.shade.skip>true</maven.shade.skip>
        <exec.skip>true</exec.skip>
        <!-- Off: a constant lambda, TreeMap as a type that says its order, and formats whose codes are
             documented as places in an enum. Also templates as named constants. -->
        <errorprone.flags>-XepExcludedPaths:.*/target/.*generated-sources/.* -Xep:UnnecessaryLambda:OFF -Xep:NonApiType:OFF -Xep:EnumOrdinal:OFF -Xep:InlineFormatString:OFF</errorprone.flags>
      </properties>
      <build>
        <directory>${project.basedir}/target/lint/target</directory>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <compilerArgs combine.children="append">
                  <arg>-XDcompilePolicy=simple</arg>
                  <arg>--should-stop=ifError=FLOW</arg>
                </compilerArgs>
                <annotationProcessorPaths>
                  <path>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_core</artifactId>
                    <version>${errorprone.version}</version>
                  </path>
                  <path>
                    <groupId>com.uber.nullaway</groupId>
                    <artifactId>nullaway</artifactId>
                    <version>${nullaway.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>-Xplugin:ErrorProne ${errorprone.flags} -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
                <execution>
                  <id>default-testCompile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <!-- A null dereference fails the test anyway. -->
                      <arg>-Xplugin:ErrorProne ${errorprone.flags} -Xep:NullAway:OFF -XepOpt:NullAway:OnlyNullMarked=true</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-checkstyle-plugin</artifactId>
            <executions>
              <execution>
                <id>size-limits</id>
                <phase>verify</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>formatting</id>
                <phase>verify</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.openwit</groupId>
  <artifactId>openwit</artifactId>
  <version>0.12.0</version>
  <packaging>pom</packaging>
  <name>OpenWit</name>
  <description>A durable ingestion pipeline for logs, traces and metrics</description>
  <licenses>
    <license><name>Apache-2.0</name></license>
  </licenses>

  <!-- ARCHITECTURE.md describes them. -->
  <modules>
    <module>common</module>
    <module>formats</module>
    <module>pipeline</module>
    <module>storage</module>
    <module>outputs</module>
    <module>server</module>
    <module>bench</module>
    <module>distribution</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <maven.test.skip>false</maven.test.skip>
    <skipTests>${maven.test.skip}</skipTests>
    <root.directory>${maven.multiModuleProjectDirectory}</root.directory>
    <reports.directory>${root.directory}/target/surefire-reports</reports.directory>
    <package.directory>${root.directory}/target</package.directory>
    <!-- The jars that the script `openwit` runs. -->
    <lib.directory>${root.directory}/target/lib</lib.directory>
    <!-- The JVM flags of every process. io.openwit.process.JvmFlagChecker checks them at start. -->
    <jvm.flags>--add-opens=java.base/java.nio=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED</jvm.flags>

    <!-- The native code for Linux on x86-64. The profiles `macos` and `linux-arm64` replace it. -->
    <native.duckdb>linux_amd64</native.duckdb>
    <native.epoll>linux-x86_64</native.epoll>
    <native.other>aarch64</native.other>
    <native.postgres>linux-amd64</native.postgres>
    <native.zstd>linux_amd64</native.zstd>
    <native.kept>**/linux/amd64/* **/linux-x86_64/* arrow*/x86_64/*.so **/Linux/x86_64*/*</native.kept>

    <!-- Error Prone runs only the checks that fail a build. The profiles `warnings` and `nightly` add the others. -->
    <errorprone.checks>-XepDisableAllWarnings</errorprone.checks>
    <!-- `wide` and the longer profiles also run Error Prone on the tests, and check the layout of the code. -->
    <errorprone.test.checks>-XepDisableAllChecks</errorprone.test.checks>
    <layout.phase>none</layout.phase>

    <!-- How many inputs each fuzz target gets in `nightly`, and how many cases each test of io.openwit.testing.RandomCases draws in a build. -->
    <fuzz.runs>2000</fuzz.runs>
    <property.tries>60</property.tries>

    <!-- Runs of the WAL's simulation in a build, each drawn from its own seed. -->
    <simulation.seeds>15</simulation.seeds>
    <!-- How many places the simulation damages in each WAL file, in addition to the file's edges. -->
    <simulation.samples>10</simulation.samples>
    <!-- Multiplies the kills, power cuts and failures in the tests with a real disk. -->
    <faults.scale>1</faults.scale>
    <!-- How long SoakTest sends while it kills each part in turn. -->
    <soak.seconds>8</soak.seconds>
    <!-- The tags that `mvn test` leaves out, and whether `verify` skips the stages of the tags `wide` and `librdkafka`. -->
    <tests.later>wide</tests.later>
    <tests.first.phase>test</tests.first.phase>
    <tests.skip.wide>true</tests.skip.wide>
    <tests.chosen>false</tests.chosen>
    <!-- The tag that `nightly` and `deep` leave to their last stage. -->
    <tests.alone>timed</tests.alone>
    <tests.skip.timed>true</tests.skip.timed>
    <!-- `narrow` fails a test that needs more than the README names. -->
    <tests.stage>narrow</tests.stage>
    <!-- Tags of JUnit: what only the profiles `nightly` and `deep` run. -->
    <tests.excluded>nightly</tests.excluded>
    <!-- The seed of samples, random cases and simulations. -->
    <openwit.seed>1</openwit.seed>
    <simulation.first>${openwit.seed}</simulation.first>
    <!-- Whether tests run a larger sample of their repetitions, or all. See io.openwit.testing.Effort. -->
    <openwit.wide>false</openwit.wide>
    <openwit.nightly>false</openwit.nightly>
    <!-- The tests run too briefly to profit from C2, which would take a third of their CPU time. Huge pages save page faults. -->
    <tests.jit>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC -Xms1g -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</tests.jit>
    <!-- The most test classes at a time; .mvn/test-forks gives a small machine fewer. -->
    <tests.forks.max>4</tests.forks.max>
    <surefire.runOrder>alphabetical</surefire.runOrder>
    <!-- A quiet build writes the output of the tests to files, and prints only what io.openwit.testing.BuildConsole does. -->
    <tests.quiet>true</tests.quiet>
    <!-- A test that takes longer fails, and prints the stacks of all threads. -->
    <test.minutes>12</test.minutes>

    <arrow.version>20.0.0</arrow.version>
    <aws.version>2.61.10</aws.version>
    <errorprone.version>2.54.0</errorprone.version>
    <hadoop.version>3.5.0</hadoop.version>
    <iceberg.version>1.12.0</iceberg.version>
    <jmh.version>1.37</jmh.version>
    <jetty.version>12.1.16</jetty.version>
    <kafka.version>4.4.0</kafka.version>
    <!-- The stage `librdkafka` installs this version from conda-forge. It is the one in the image. -->
    <librdkafka.version>2.8.0</librdkafka.version>
    <nullaway.version>0.14.4</nullaway.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <parquet.version>1.18.2</parquet.version>
    <!-- Stays at 18, because Postgres 19 cannot open the data that users have. -->
    <postgres.version>18.7.0</postgres.version>
    <prometheus.version>1.10.0</prometheus.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- netty-bom must come first: without it flight-core brings a mixture of Netty 4.1 and 4.2. -->
      <dependency>
        <groupId>io.netty</groupId><artifactId>netty-bom</artifactId>
        <version>4.2.22.Final</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId>
        <version>1.86.0</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId><artifactId>protobuf-bom</artifactId>
        <version>4.37.1</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId><artifactId>opentelemetry-bom</artifactId>
        <version>${opentelemetry.version}</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId><artifactId>bom</artifactId>
        <version>${aws.version}</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId>
        <version>2.23.1</version><type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId><artifactId>junit-bom</artifactId>
        <version>6.1.3</version><type>pom</type><scope>import</scope>
      </dependency>

      <!-- The native code of some versions, such as 1.13.0, needs AVX2. Run OldProcessorTest after a change. -->
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.17.1</version></dependency>
      <!-- Version 1.27.0 ends the process with SIGILL on processors without BMI2. Run OldProcessorTest after a change. -->
      <dependency>
        <groupId>com.fulcrumgenomics</groupId><artifactId>jlibdeflate</artifactId><version>0.1.0</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId>
        <version>1.6.0-3</version><classifier>${native.zstd}</classifier>
      </dependency>
      <!-- Replaces the edition for Android that gRPC brings. -->
      <dependency>
        <groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version>
      </dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>1.9</version></dependency>
      <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>7.1.0</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>4.7.7</version></dependency>
      <dependency>
        <groupId>io.prometheus</groupId><artifactId>prometheus-metrics-core</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.scalecube</groupId><artifactId>scalecube-cluster</artifactId><version>2.7.10</version>
      </dependency>
      <dependency>
        <groupId>io.zonky.test.postgres</groupId><artifactId>embedded-postgres-binaries-${native.postgres}</artifactId>
        <version>${postgres.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.arrow</groupId><artifactId>arrow-c-data</artifactId><version>${arrow.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.arrow</groupId><artifactId>arrow-memory-unsafe</artifactId>
        <version>${arrow.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.arrow</groupId><artifactId>arrow-vector</artifactId><version>${arrow.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version>
      </dependency>
      <dependency>
        <groupId>org.apache.iceberg</groupId><artifactId>iceberg-core</artifactId><version>${iceberg.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version>
        <exclusions>
          <exclusion><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version>
        <exclusions>
          <exclusion><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId>
        <version>${parquet.version}</version>
      </dependency>
      <dependency>
        <groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId>
        <version>2.0.1.0</version><classifier>${native.duckdb}</classifier>
      </dependency>
      <dependency>
        <groupId>org.eclipse.jetty</groupId><artifactId>jetty-server</artifactId><version>${jetty.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jctools</groupId><artifactId>jctools-core</artifactId><version>4.0.7</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.15</version>
      </dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><version>2.0.20</version></dependency>
      <dependency>
        <groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>3.2</version>
      </dependency>
      <dependency><groupId>org.tukaani</groupId><artifactId>xz</artifactId><version>1.13</version></dependency>
      <!-- ConsoleFiles has the same version. -->
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>
      <dependency>
        <groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.13</version>
      </dependency>

      <!-- Only for tests -->
      <dependency>
        <groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><version>0.30.0</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId><artifactId>micrometer-registry-otlp</artifactId><version>1.18.1</version>
      </dependency>
      <!-- parquet-java refers to some classes of Hadoop, which need no other library here. -->
      <dependency>
        <groupId>org.apache.hadoop</groupId><artifactId>hadoop-common</artifactId><version>${hadoop.version}</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.hadoop</groupId><artifactId>hadoop-mapreduce-client-core</artifactId>
        <version>${hadoop.version}</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.iceberg</groupId><artifactId>iceberg-core</artifactId>
        <version>${iceberg.version}</version><classifier>tests</classifier>
      </dependency>
      <dependency>
        <groupId>org.apache.parquet</groupId><artifactId>parquet-hadoop</artifactId><version>${parquet.version}</version>
        <exclusions>
          <exclusion><groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId></exclusion>
          <exclusion><groupId>commons-pool</groupId><artifactId>commons-pool</artifactId></exclusion>
          <exclusion><groupId>io.airlift</groupId><artifactId>aircompressor</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.eclipse.jetty.ee11</groupId><artifactId>jetty-ee11-servlet</artifactId>
        <version>${jetty.version}</version>
      </dependency>
      <dependency>
        <groupId>org.flywaydb</groupId><artifactId>flyway-database-postgresql</artifactId><version>13.15.0</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version>
      </dependency>
      <!-- It uses the SDK that the package has. -->
      <dependency>
        <groupId>software.amazon.msk</groupId><artifactId>aws-msk-iam-auth</artifactId><version>2.4.0</version>
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>

      <!-- Other libraries bring these in several versions. The manifest and the package must get the same one. -->
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>3.3.1</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId>
        <version>${errorprone.version}</version>
      </dependency>
      <dependency>
        <groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.23.0</version>
      </dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.20</version></dependency>
    </dependencies>
  </dependencyManagement>

  <!-- Each module names its own libraries. Those that the shared fixtures of tests need are in the profile `checked`. -->
  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>1.0.1</version></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <argLine>${jvm.flags} ${tests.jit} -Xmx2g -XX:+ExitOnOutOfMemoryError</argLine>
            <excludedGroups>${tests.excluded}</excludedGroups>
            <forkCount>${tests.forks}</forkCount>
            <reuseForks>true</reuseForks>
            <workingDirectory>${root.directory}</workingDirectory>
            <reportsDirectory>${reports.directory}</reportsDirectory>
            <!-- A class is in one module only. The module `distribution` fails if -Dtest matches none at all. -->
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <runOrder>${surefire.runOrder}</runOrder>
            <statelessTestsetInfoReporter><disable>${tests.quiet}</disable></statelessTestsetInfoReporter>
            <redirectTestOutputToFile>${tests.quiet}</redirectTestOutputToFile>
            <enableOutErrElements>false</enableOutErrElements>
            <systemPropertyVariables>
              <openwit.quiet>${tests.quiet}</openwit.quiet>
              <openwit.wide>${openwit.wide}</openwit.wide>
              <openwit.nightly>${openwit.nightly}</openwit.nightly>
              <openwit.stage>${tests.stage}</openwit.stage>
              <openwit.fuzz.runs>${fuzz.runs}</openwit.fuzz.runs>
              <openwit.seed>${openwit.seed}</openwit.seed>
              <openwit.property.tries>${property.tries}</openwit.property.tries>
              <simulation.first>${simulation.first}</simulation.first>
              <simulation.seeds>${simulation.seeds}</simulation.seeds>
              <simulation.samples>${simulation.samples}</simulation.samples>
              <openwit.faults.scale>${faults.scale}</openwit.faults.scale>
              <openwit.soak.seconds>${soak.seconds}</openwit.soak.seconds>
              <!-- Clients with the Java SDK use its default sender. OwnSpanExporter chooses its own. -->
              <io.opentelemetry.sdk.common.export.HttpSenderProvider>io.opentelemetry.exporter.sender.okhttp.internal.OkHttpHttpSenderProvider</io.opentelemetry.sdk.common.export.HttpSenderProvider>
              <junit.jupiter.execution.timeout.default>${test.minutes} m</junit.jupiter.execution.timeout.default>
              <junit.jupiter.execution.timeout.threaddump.enabled>true</junit.jupiter.execution.timeout.threaddump.enabled>
            </systemPropertyVariables>
            <environmentVariables>
              <!-- Tests compare messages of the system and of its tools, and give files names that are not ASCII. -->
              <LC_ALL>C.UTF-8</LC_ALL>
              <LANGUAGE>C</LANGUAGE>
              <!-- No test may ask the metadata service of a cloud for keys or a region. -->
              <AWS_EC2_METADATA_DISABLED>true</AWS_EC2_METADATA_DISABLED>
              <!-- Python compiles each module once, also where the machine's environment turns its cache off. -->
              <PYTHONDONTWRITEBYTECODE>0</PYTHONDONTWRITEBYTECODE>
              <PYTHONPYCACHEPREFIX>${root.directory}/target/pycache</PYTHONPYCACHEPREFIX>
            </environmentVariables>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
          <executions>
            <!-- The first stage of the tests. In a whole build, `distribution` runs the tests of all modules together, because
                 separate runs warm up more JVMs and take half as long again. A module runs its own tests only in a partial
                 build, as with -pl, which has no ninth project. -->
            <execution>
              <id>default-test</id>
              <phase>${tests.first.phase}</phase>
              <configuration>
                <skip>${session.projects[8].modules.empty}</skip>
                <excludedGroups>${tests.later} | (${tests.excluded})</excludedGroups>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration>
            <outputDirectory>${lib.directory}</outputDirectory>
            <excludes><exclude>postgres/any-user-${native.other}.so</exclude></excludes>
            <archive>
              <manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest>
            </archive>
          </configuration>
          <executions>
            <!-- The tests of a module use the fixtures of the modules before it. -->
            <execution>
              <id>fixtures</id>
              <goals><goal>test-jar</goal></goals>
              <configuration>
                <outputDirectory>${project.build.directory}</outputDirectory>
                <skip>false</skip>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <inherited>false</inherited>
        <executions>
          <execution>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[25,26)</version>
                  <message>Maven must run on a JDK 25: set JAVA_HOME to one</message>
                </requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>macos</id>
      <activation><os><family>mac</family></os></activation>
      <properties>
        <native.duckdb/>
        <native.other>x86_64</native.other>
        <native.postgres>darwin-arm64v8</native.postgres>
        <native.zstd/>
        <native.kept>**/*aarch*64/*.dylib</native.kept>
        <!-- The binaries for macOS lag behind those for Linux. -->
        <postgres.version>18.4.0</postgres.version>
      </properties>
    </profile>
    <profile>
      <id>linux-arm64</id>
      <activation><os><name>linux</name><arch>aarch64</arch></os></activation>
      <properties>
        <native.duckdb>linux_arm64</native.duckdb>
        <native.epoll>linux-aarch_64</native.epoll>
        <native.other>x86_64</native.other>
        <native.postgres>linux-arm64v8</native.postgres>
        <native.zstd>linux_aarch64</native.zstd>
        <native.kept>**/?inux/aarch64/* **/linux-aarch64/* arrow*/aarch_64/*.so</native.kept>
      </properties>
    </profile>
    <!-- The build of the script `openwit`. It has a directory of its own, so that its unchecked classes never look up to date to another build. -->
    <profile>
      <id>light</id>
      <activation><property><name>light</name></property></activation>
      <properties>
        <package.directory>${root.directory}/target/light</package.directory>
      </properties>
      <build><directory>${project.basedir}/target/light</directory></build>
    </profile>
    <!-- Every other build: the libraries of the tests' shared fixtures, Error Prone and NullAway. -->
    <profile>
      <id>checked</id>
      <activation><property><name>!light</name></property></activation>
      <dependencies>
        <!-- Only for tests, as the other end of Flight. OpenWit implements Flight on gRPC (io.openwit.flight),
             because this library sends only from vectors and would decode and encode each sealed batch again. -->
        <dependency>
          <groupId>org.apache.arrow</groupId><artifactId>flight-core</artifactId>
          <version>${arrow.version}</version><scope>test</scope>
          <exclusions>
            <exclusion><groupId>org.apache.arrow</groupId><artifactId>arrow-memory-netty</artifactId></exclusion>
            <exclusion>
              <groupId>org.apache.arrow</groupId><artifactId>arrow-memory-netty-buffer-patch</artifactId>
            </exclusion>
            <exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId></exclusion>
            <exclusion><groupId>org.apache.arrow</groupId><artifactId>arrow-compression</artifactId></exclusion>
          </exclusions>
        </dependency>
        <!-- The version of OTLP whose fields the schemas have. Tests fail for a later field, such as Span.type of 1.12. -->
        <dependency>
          <groupId>io.opentelemetry.proto</groupId><artifactId>opentelemetry-proto</artifactId>
          <version>1.11.0-alpha</version><scope>test</scope>
        </dependency>
        <dependency><groupId>io.netty</groupId><artifactId>netty-pkitesting</artifactId><scope>test</scope></dependency>
        <dependency>
          <groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version><scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>4.4.1</version><scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <!-- The compiler runs in the JVM of Maven, so .mvn/jvm.config opens it to Error Prone. -->
              <compilerArgs>
                <arg>-Xmaxwarns</arg>
                <arg>10000</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <!-- Error Prone's check StringConcatToTextBlock crashes on some literals. -->
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.checks} -Xep:StringConcatToTextBlock:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.openwit -XepOpt:NullAway:ExcludedFieldAnnotations=picocli.CommandLine.Option,picocli.CommandLine.Parameters,picocli.CommandLine.Spec</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <!-- Tests pass nulls on purpose, so they are compiled with Error Prone but without NullAway. -->
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.test.checks} -Xep:NullAway:OFF -Xep:StringConcatToTextBlock:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <!-- Sets `tests.forks`, unless -Dtests.forks=N has done so. The export warns of each other property, so .mvn/jvm.config silences the plugin. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>test-forks</id>
                <phase>process-test-classes</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <exportAntProperties>true</exportAntProperties>
                  <target>
                    <exec executable="sh" outputproperty="tests.forks" logError="true" failonerror="true">
                      <arg file="${root.directory}/.mvn/test-forks"/>
                      <arg value="${tests.forks.max}"/>
                    </exec>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <!-- `mvn formatter:format` lays the code out, and `mvn verify -Pwide` fails if that would change a file. -->
          <plugin>
            <groupId>net.revelc.code.formatter</groupId><artifactId>formatter-maven-plugin</artifactId>
            <version>2.29.0</version>
            <configuration>
              <configFile>${root.directory}/.mvn/layout.xml</configFile>
              <includes><include>**/*.java</include></includes>
              <compilerSource>${maven.compiler.release}</compilerSource>
              <compilerCompliance>${maven.compiler.release}</compilerCompliance>
              <compilerTargetPlatform>${maven.compiler.release}</compilerTargetPlatform>
              <lineEnding>LF</lineEnding>
            </configuration>
            <executions>
              <execution>
                <phase>${layout.phase}</phase>
                <goals><goal>validate</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- `mvn clean test-compile -Pwarnings` also prints the findings of Error Prone that fail no build. -->
    <profile>
      <id>warnings</id>
      <properties>
        <errorprone.test.checks>${errorprone.checks}</errorprone.test.checks>
        <errorprone.checks>-XepDisableWarningsInGeneratedCode</errorprone.checks>
      </properties>
    </profile>
    <!-- `mvn clean verify -Pbench -DskipTests` measures single classes with JMH; -Dbench=NAME only one. -->
    <profile>
      <id>bench</id>
      <properties>
        <bench>Benchmark</bench>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <annotationProcessorPaths combine.children="append">
                    <path>
                      <groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId>
                      <version>${jmh.version}</version>
                    </path>
                  </annotationProcessorPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- `-Dtest=NAME` runs that test in the first stage, whatever its tags are, and prints its output. -->
    <profile>
      <id>chosen</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <tests.later>none</tests.later>
        <tests.excluded>none</tests.excluded>
        <tests.chosen>true</tests.chosen>
        <tests.alone>none</tests.alone>
        <tests.stage>chosen</tests.stage>
        <tests.quiet>false</tests.quiet>
      </properties>
    </profile>
    <!-- Compiles only the changed files. It deletes the compiler's list of sources, so the next other build compiles all. -->
    <profile>
      <id>quick</id>
      <properties>
        <maven.compiler.useIncrementalCompilation>false</maven.compiler.useIncrementalCompilation>
        <tests.forks>1</tests.forks>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>test-forks</id>
                <phase>initialize</phase>
                <configuration combine.self="override">
                  <target>
                    <delete dir="${project.build.directory}/maven-status"/>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- Leaves out the tests that start nodes or Postgres, or take long. -->
    <profile>
      <id>fast</id>
      <properties>
        <tests.later>slow | wide</tests.later>
      </properties>
    </profile>
    <!-- Adds the tests with other people's programs, with faults of a real disk, and the expensive ones, and repeats more. -->
    <profile>
      <id>wide</id>
      <properties>
        <layout.phase>pre-integration-test</layout.phase>
        <errorprone.test.checks>${errorprone.checks}</errorprone.test.checks>
        <tests.skip.wide>${tests.chosen}</tests.skip.wide>
        <openwit.wide>true</openwit.wide>
        <property.tries>300</property.tries>
        <simulation.seeds>60</simulation.seeds>
        <simulation.samples>40</simulation.samples>
      </properties>
    </profile>
    <!-- `mvn test -Plibrdkafka` runs only the stage `librdkafka` of `wide`. -->
    <profile>
      <id>librdkafka</id>
      <properties>
        <tests.first.phase>none</tests.first.phase>
        <tests.skip.wide>false</tests.skip.wide>
        <openwit.wide>true</openwit.wide>
      </properties>
    </profile>
    <!-- Every test with all its repetitions. -->
    <profile>
      <id>nightly</id>
      <properties>
        <layout.phase>pre-integration-test</layout.phase>
        <errorprone.test.checks>${errorprone.checks}</errorprone.test.checks>
        <errorprone.checks>-XepDisableWarningsInGeneratedCode</errorprone.checks>
        <openwit.nightly>true</openwit.nightly>
        <tests.skip.wide>${tests.chosen}</tests.skip.wide>
        <tests.stage>nightly</tests.stage>
        <property.tries>3400</property.tries>
        <simulation.seeds>400</simulation.seeds>
        <simulation.samples>250</simulation.samples>
        <tests.excluded>${tests.alone}</tests.excluded>
        <tests.skip.timed>${tests.chosen}</tests.skip.timed>
      </properties>
    </profile>
    <!-- `nightly` with hours of fuzzing, simulation and soak test. `-Dfuzz.runs=3000000` makes it longer still. -->
    <profile>
      <id>deep</id>
      <properties>
        <layout.phase>pre-integration-test</layout.phase>
        <errorprone.test.checks>${errorprone.checks}</errorprone.test.checks>
        <openwit.nightly>true</openwit.nightly>
        <tests.skip.wide>${tests.chosen}</tests.skip.wide>
        <tests.stage>nightly</tests.stage>
        <tests.jit>-XX:+TieredCompilation</tests.jit>
        <fuzz.runs>500000</fuzz.runs>
        <property.tries>20000</property.tries>
        <simulation.seeds>200000</simulation.seeds>
        <simulation.samples>10000000</simulation.samples>
        <faults.scale>20</faults.scale>
        <soak.seconds>1800</soak.seconds>
        <test.minutes>1200</test.minutes>
        <tests.excluded>${tests.alone}</tests.excluded>
        <tests.skip.timed>${tests.chosen}</tests.skip.timed>
      </properties>
    </profile>
  </profiles>
</project>

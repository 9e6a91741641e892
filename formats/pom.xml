<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.openwit</groupId><artifactId>openwit</artifactId><version>0.12.0</version></parent>
  <artifactId>openwit-formats</artifactId>
  <description>OTLP, log lines, rules for rows, Arrow columns and Flight</description>

  <dependencies>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-common</artifactId><version>${project.version}</version>
    </dependency>

    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>

    <!-- Arrow, without arrow-compression: its slow LZ4 codec could come first on the class path and be used. -->
    <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-vector</artifactId></dependency>
    <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-memory-unsafe</artifactId></dependency>

    <!-- Compression -->
    <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId></dependency>
    <dependency>
      <groupId>com.github.luben</groupId><artifactId>zstd-jni</artifactId><classifier>${native.zstd}</classifier>
    </dependency>
    <dependency><groupId>com.fulcrumgenomics</groupId><artifactId>jlibdeflate</artifactId></dependency>

    <!-- The operator's patterns, in linear time -->
    <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId></dependency>

    <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-c-data</artifactId><scope>test</scope></dependency>
    <dependency>
      <groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId>
      <classifier>${native.duckdb}</classifier><scope>test</scope>
    </dependency>

    <!-- The profile `bench` -->
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><scope>test</scope></dependency>

    <!-- Fixtures of tests -->
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-common</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
  </dependencies>
</project>

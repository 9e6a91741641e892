<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.openwit</groupId><artifactId>openwit</artifactId><version>0.12.0</version></parent>
  <artifactId>openwit-storage</artifactId>
  <description>A Flight server that keeps Parquet on a disk or in a lake, and answers SQL</description>

  <dependencies>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-formats</artifactId><version>${project.version}</version>
    </dependency>

    <dependency><groupId>io.grpc</groupId><artifactId>grpc-inprocess</artifactId></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-format-structures</artifactId></dependency>
    <dependency>
      <groupId>org.duckdb</groupId><artifactId>duckdb_jdbc</artifactId><classifier>${native.duckdb}</classifier>
    </dependency>
    <dependency><groupId>org.apache.arrow</groupId><artifactId>arrow-c-data</artifactId></dependency>

    <!-- The lake: Iceberg tables in a bucket, without Hadoop -->
    <dependency><groupId>org.apache.iceberg</groupId><artifactId>iceberg-core</artifactId></dependency>

    <!-- The tests send batches as an ingest node does. -->
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-pipeline</artifactId>
      <version>${project.version}</version><scope>test</scope>
    </dependency>

    <!-- parquet-java, as another reader of the files -->
    <dependency>
      <groupId>org.apache.parquet</groupId><artifactId>parquet-hadoop</artifactId><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId><artifactId>hadoop-common</artifactId><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId><artifactId>hadoop-mapreduce-client-core</artifactId><scope>test</scope>
    </dependency>
    <!-- A REST catalog: the servlet of Iceberg's own tests -->
    <dependency>
      <groupId>org.apache.iceberg</groupId><artifactId>iceberg-core</artifactId>
      <classifier>tests</classifier><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty.ee11</groupId><artifactId>jetty-ee11-servlet</artifactId><scope>test</scope>
    </dependency>
    <!-- The profile `bench` -->
    <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><scope>test</scope></dependency>

    <!-- Fixtures of tests -->
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-common</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-formats</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-pipeline</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
  </dependencies>
</project>

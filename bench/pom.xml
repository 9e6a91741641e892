<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.openwit</groupId><artifactId>openwit</artifactId><version>0.12.0</version></parent>
  <artifactId>openwit-bench</artifactId>
  <description>The command `bench`</description>

  <dependencies>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-server</artifactId><version>${project.version}</version>
    </dependency>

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
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-storage</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-outputs</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-server</artifactId>
      <version>${project.version}</version><type>test-jar</type><scope>test</scope>
    </dependency>
  </dependencies>
</project>

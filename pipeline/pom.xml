<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.openwit</groupId><artifactId>openwit</artifactId><version>0.12.0</version></parent>
  <artifactId>openwit-pipeline</artifactId>
  <description>The nine stages, from the sources to the handoff</description>

  <dependencies>
    <dependency>
      <groupId>io.openwit</groupId><artifactId>openwit-formats</artifactId><version>${project.version}</version>
    </dependency>

    <dependency><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId></dependency>

    <!-- The Kafka client for machines without librdkafka -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId></dependency>

    <!-- Membership. It sends over a transport of our own, so it needs no Netty. -->
    <dependency><groupId>io.scalecube</groupId><artifactId>scalecube-cluster</artifactId></dependency>

    <!-- A real Kafka broker, which the tests start as a separate process -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><scope>test</scope></dependency>
    <!-- The Java SDK's usual sender, with OkHttp as a client of HTTP/2 -->
    <dependency>
      <groupId>io.opentelemetry</groupId><artifactId>opentelemetry-exporter-sender-okhttp</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Flyway migrates the same tables as the earlier releases did. -->
    <dependency>
      <groupId>org.flywaydb</groupId><artifactId>flyway-database-postgresql</artifactId><scope>test</scope>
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
  </dependencies>
</project>

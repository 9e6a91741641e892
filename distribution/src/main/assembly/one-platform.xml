<?xml version="1.0" encoding="UTF-8"?>
<!-- Copies jars to target/one-platform, without the native libraries of other platforms.
     The checksums of these jars therefore differ from those on Maven Central. -->
<project name="one-platform" default="copy">
  <property name="copies" location="${project.build.directory}/one-platform"/>

  <macrodef name="one-platform">
    <attribute name="jar"/>
    <sequential>
      <local name="name"/>
      <basename property="name" file="@{jar}"/>
      <zip destfile="${copies}/${name}">
        <zipfileset src="@{jar}" excludes="**/*.so **/*.dll **/*.dylib **/*.jnilib"/>
        <zipfileset src="@{jar}" includes="${native.kept}"/>
      </zip>
    </sequential>
  </macrodef>

  <target name="copy">
    <delete dir="${copies}"/>
    <mkdir dir="${copies}"/>
    <one-platform jar="${at.yawk.lz4:lz4-java:jar}"/>
    <one-platform jar="${com.fulcrumgenomics:jlibdeflate:jar}"/>
    <one-platform jar="${org.apache.arrow:arrow-c-data:jar}"/>
    <one-platform jar="${org.xerial.snappy:snappy-java:jar}"/>
  </target>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<!-- The library that compare_java.py measures beside Bowline's. Nothing else needs it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>bowline</groupId>
  <artifactId>bench-java</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>io.aeron</groupId>
      <artifactId>aeron-all</artifactId>
      <version>1.47.4</version>
    </dependency>
  </dependencies>
</project>

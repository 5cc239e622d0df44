<?xml version="1.0" encoding="UTF-8"?>
<!-- The libraries that ../products.sh measures beside Bowline. Nothing else needs them. -->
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
      <version>1.51.0</version>
    </dependency>
    <dependency>
      <groupId>org.jgroups</groupId>
      <artifactId>jgroups</artifactId>
      <version>5.5.9.Final</version>
    </dependency>
  </dependencies>
</project>

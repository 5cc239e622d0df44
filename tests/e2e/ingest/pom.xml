<?xml version="1.0" encoding="UTF-8"?>
<!-- What nassau.sh tests against. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>bowline</groupId>
  <artifactId>nassau-test</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>com.paritytrading.nassau</groupId>
      <artifactId>nassau-core</artifactId>
      <version>1.0.0</version>
    </dependency>
  </dependencies>
</project>

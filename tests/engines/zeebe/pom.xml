<?xml version="1.0" encoding="UTF-8"?>
<!-- Zeebe's storage layer, which brings its snapshot store along. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.lissom</groupId>
  <artifactId>zeebe-tests</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <zeebe.version>8.10.0</zeebe.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.camunda</groupId>
      <artifactId>zeebe-db</artifactId>
      <version>${zeebe.version}</version>
    </dependency>
  </dependencies>
</project>

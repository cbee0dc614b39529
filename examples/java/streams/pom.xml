<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.lissom</groupId>
  <artifactId>streams-example</artifactId>
  <version>1</version>

  <properties>
    <kafka.version>4.4.0</kafka.version>
    <!-- Kafka supports Java 25 since 4.2. For an older Kafka, pass -Dmaven.compiler.release=17. -->
    <maven.compiler.release>25</maven.compiler.release>
  </properties>

  <dependencies>
    <!-- This is all that a program changes: it excludes RocksDB's jar and adds lissom's. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-streams</artifactId>
      <version>${kafka.version}</version>
      <exclusions>
        <exclusion>
          <groupId>org.rocksdb</groupId>
          <artifactId>rocksdbjni</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.lissom</groupId>
      <artifactId>lissom-rocksdbjni</artifactId>
      <version>0.9.0</version>
    </dependency>

    <!-- The demo also needs the broker and a logger. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>.</sourceDirectory>
  </build>
</project>

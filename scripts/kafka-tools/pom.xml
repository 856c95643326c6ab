<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>rs.kaas</groupId>
  <artifactId>kafka-tools</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <!-- The jars that Apache Kafka's shell tools run with. -->
  <properties>
    <kafka.version>3.7.2</kafka.version>
    <into>${project.basedir}</into>
  </properties>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>${kafka.version}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>${kafka.version}</version></dependency>
  </dependencies>
  <!-- One profile for each major version. Kafka 3 brings a logging back end, Kafka 4 does not. -->
  <profiles>
    <profile><id>kafka-3</id></profile>
    <profile>
      <id>kafka-4</id>
      <dependencies>
        <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
      </dependencies>
    </profile>
    <!-- Trogdor and the file and mirror connectors could not be resolved at 4.4.0. -->
    <profile>
      <id>extras</id>
      <activation><property><name>kafka.version</name><value>!4.4.0</value></property></activation>
      <dependencies>
        <dependency><groupId>org.apache.kafka</groupId><artifactId>trogdor</artifactId><version>${kafka.version}</version></dependency>
        <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-file</artifactId><version>${kafka.version}</version></dependency>
        <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>${kafka.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
        <configuration><outputDirectory>${into}/libs</outputDirectory></configuration>
      </plugin>
    </plugins>
  </build>
</project>

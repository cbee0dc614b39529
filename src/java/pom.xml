<?xml version="1.0" encoding="UTF-8"?>
<!-- `./dev java` builds this project. Its script cmake/java/jar.sh first puts the generated
     sources and the native libraries into the folder lissom.stage. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.lissom</groupId>
  <artifactId>lissom-rocksdbjni</artifactId>
  <version>0.9.0</version>
  <name>lissom for Java</name>
  <description>The classes of org.rocksdb on lissom, to be used in place of rocksdbjni.</description>
  <url>${lissom.url}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The lissom engineers</name>
      <url>${lissom.url}</url>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:${lissom.url}.git</connection>
    <developerConnection>scm:git:${lissom.url}.git</developerConnection>
    <url>${lissom.url}</url>
  </scm>

  <properties>
    <!-- The sources do not know where they are hosted, so this is a placeholder. In the pom of a
         release, cmake/cross/jar.sh replaces it with the address of the repository. -->
    <lissom.url>https://example.invalid/lissom</lissom.url>
    <lissom.stage>${project.basedir}/../../build/java/jar</lissom.stage>
    <maven.compiler.release>8</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- With a fixed time, the same files give the same jar. -->
    <project.build.outputTimestamp>2000-01-01T00:00:00Z</project.build.outputTimestamp>
  </properties>

  <build>
    <directory>${lissom.stage}/target</directory>
    <sourceDirectory>${lissom.stage}/sources</sourceDirectory>
    <resources>
      <resource>
        <directory>${lissom.stage}/resources</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
        <configuration>
          <archive>
            <manifest>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
            <manifestEntries>
              <!-- RocksDB's jar gets this name from its file, and modules require it so. -->
              <Automatic-Module-Name>rocksdbjni</Automatic-Module-Name>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.5.0</version>
        <configuration>
          <excludeResources>true</excludeResources>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>jar-no-fork</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <doclint>all,-missing</doclint>
          <detectJavaApiLink>false</detectJavaApiLink>
          <use>false</use>
          <bottom>Apache License 2.0</bottom>
          <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.2.0</version>
      </plugin>
    </plugins>
  </build>
</project>

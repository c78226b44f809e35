<!-- Only resolves the class path of Client.java. This release of web3j runs on Java 17. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>tandem</groupId>
  <artifactId>client</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>org.web3j</groupId>
      <artifactId>core</artifactId>
      <version>4.12.3</version>
    </dependency>
  </dependencies>
</project>

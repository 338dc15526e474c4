<?xml version="1.0" encoding="UTF-8"?>
<!-- Apicurio's POMs name further repositories. This keeps Maven from contacting them. -->
<settings xmlns="http://maven.apache.org/SETTINGS/1.2.0">
  <mirrors>
    <mirror>
      <id>only-central</id>
      <mirrorOf>*,!central</mirrorOf>
      <url>file:///nonexistent</url>
    </mirror>
  </mirrors>
</settings>

<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN"
    "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Size limits only: layout belongs to the formatter, correctness to Error Prone. -->
<module name="Checker">
  <property name="severity" value="error"/>
  <module name="TreeWalker">
    <module name="SuppressWarningsHolder"/>
    <module name="MethodLength"><property name="max" value="60"/><property name="countEmpty" value="false"/></module>
    <module name="ParameterNumber"><property name="max" value="6"/><property name="tokens" value="METHOD_DEF"/></module>
    <module name="MissingJavadocType"><property name="scope" value="public"/></module>
  </module>
  <module name="SuppressWarningsFilter"/>
</module>

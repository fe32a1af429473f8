<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Sizes, and the few habits that a machine can see. Formatting is spotless's work. -->
<module name="Checker">
  <property name="charset" value="UTF-8"/>
  <property name="fileExtensions" value="java"/>

  <module name="SuppressionFilter">
    <property name="file" value="${config.directory}/checkstyle-suppressions.xml"/>
  </module>

  <!-- A package says what it is for. -->
  <module name="JavadocPackage"/>
  <module name="RegexpSingleline">
    <property name="format" value="\b(TODO(?!\(#\d+\))|FIXME|XXX)\b"/>
    <property name="message" value="Open work is written as TODO(#issue)."/>
  </module>

  <module name="TreeWalker">
    <!-- A rule of the paper may stay in one method of up to 60 lines if splitting would hide it. The
         comment stands directly above the method's first line and gives the reason. -->
    <module name="SuppressWithNearbyCommentFilter">
      <property name="commentFormat" value="Kept whole: .+"/>
      <property name="idFormat" value="methodLength"/>
      <property name="influenceFormat" value="2"/>
    </module>

    <module name="MethodLength">
      <property name="id" value="methodLength"/>
      <property name="max" value="40"/>
    </module>
    <module name="MethodLength">
      <property name="id" value="wholeRuleLength"/>
      <property name="max" value="60"/>
    </module>
    <module name="ParameterNumber">
      <property name="max" value="7"/>
      <property name="ignoreOverriddenMethods" value="true"/>
    </module>
    <module name="NestedIfDepth">
      <property name="max" value="2"/>
    </module>
    <module name="NestedForDepth">
      <property name="max" value="2"/>
    </module>
    <module name="NestedTryDepth">
      <property name="max" value="1"/>
    </module>

    <module name="OneTopLevelClass"/>
    <module name="AvoidStarImport"/>
    <module name="EmptyCatchBlock">
      <property name="exceptionVariableName" value="expected|ignored"/>
    </module>
    <module name="MissingJavadocType">
      <property name="scope" value="public"/>
    </module>
    <module name="IllegalType">
      <!-- The rest of this check's defaults is about concrete collections, which are fine here. -->
      <property name="illegalClassNames" value="java.util.Vector, java.util.Hashtable"/>
    </module>
  </module>
</module>

<configuration>
  <!-- Of TEXT and JSON only one is used, which logback would complain of on standard output. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>

  <import class="ch.qos.logback.core.ConsoleAppender"/>
  <import class="ch.qos.logback.core.encoder.LayoutWrappingEncoder"/>

  <appender name="TEXT" class="ConsoleAppender">
    <target>System.err</target>
    <filter class="dev.marmot.node.control.cli.RatisRetryFilter"/>
    <encoder class="LayoutWrappingEncoder">
      <charset>UTF-8</charset>
      <layout class="dev.marmot.node.control.cli.LogLayout">
        <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg %kvp%nopex</pattern>
      </layout>
    </encoder>
  </appender>

  <appender name="EVENTS" class="dev.marmot.node.control.cli.EventAppender"/>

  <appender name="JSON" class="ConsoleAppender">
    <target>System.err</target>
    <filter class="dev.marmot.node.control.cli.RatisRetryFilter"/>
    <encoder class="dev.marmot.node.control.cli.LogLayout$Json">
      <withContext>false</withContext>
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
      <withMDC>false</withMDC>
      <withArguments>false</withArguments>
      <withMessage>false</withMessage>
      <withFormattedMessage>true</withFormattedMessage>
    </encoder>
  </appender>

  <logger name="marmot" level="${marmot.log.level:-INFO}">
    <appender-ref ref="EVENTS"/>
  </logger>
  <logger name="dev.marmot" level="${marmot.log.level:-INFO}">
    <appender-ref ref="EVENTS"/>
  </logger>
  <!-- Who changed what: whatever the level is. -->
  <logger name="audit" level="INFO"/>
  <!-- Ratis tells every election and every lost peer at WARN; our own logs say what matters of it. -->
  <logger name="dev.marmot.shaded.ratis" level="ERROR"/>
  <!-- Heartbeats that arrive while a node closes are errors to it; real failures reach our own code. -->
  <logger name="dev.marmot.shaded.ratis.server.RaftServer$Division" level="OFF"/>

  <!-- The client of the control pane reports what happened to a call by itself. -->
  <logger name="io.vertx.core.http.impl.HttpClientResponseImpl" level="OFF"/>

  <root level="WARN">
    <appender-ref ref="${marmot.log.format:-TEXT}"/>
  </root>
</configuration>

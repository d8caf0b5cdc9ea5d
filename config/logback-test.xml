<!-- For the tests of node/engine and node/server. The simulation fails nodes on purpose, thousands of times. -->
<configuration>
  <appender name="TEXT" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.marmot" level="${marmot.log.level:-ERROR}"/>
  <logger name="dev.marmot.shaded.ratis" level="ERROR"/>
  <logger name="dev.marmot.shaded.ratis.server.RaftServer$Division" level="OFF"/>
  <root level="ERROR">
    <appender-ref ref="TEXT"/>
  </root>
</configuration>

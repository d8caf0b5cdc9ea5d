<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.marmot" level="INFO"/>
  <logger name="dev.marmot.shaded.ratis" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>

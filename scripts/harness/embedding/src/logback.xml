<configuration>
  <appender name="SHOP" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>[shop] %level %logger %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.marmot.shaded" level="OFF"/>
  <root level="INFO">
    <appender-ref ref="SHOP"/>
  </root>
</configuration>

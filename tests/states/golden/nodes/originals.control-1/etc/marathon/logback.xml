<!-- managed by Salt - edit salt/marathon/files/logback.xml -->
<configuration>
  <appender name="journal" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%level %logger{0}: %message%n</pattern></encoder>
  </appender>
  <!-- It lists all flags, with the operator's password. -->
  <logger name="mesosphere.marathon.MarathonApp" level="WARN"/>
  <!-- It lists every task, with its variables. -->
  <logger name="mesosphere.marathon.core.launcher.impl.TaskLauncherImpl" level="WARN"/>
  <root level="INFO"><appender-ref ref="journal"/></root>
</configuration>

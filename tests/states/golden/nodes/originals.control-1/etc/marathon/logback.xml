<!-- managed by Salt - edit salt/marathon/files/logback.xml -->
<configuration>
  <appender name="journal" class="ch.qos.logback.core.ConsoleAppender">
    <!-- Many messages contain a whole definition. They end before its first variable. -->
    <encoder><pattern>%level %logger{0}: %replace(%message){'(?s)EnvVarString.*', '...'}%n%replace(%exception){'EnvVarString.*', '...'}%nopex</pattern></encoder>
  </appender>
  <!-- It lists all flags, with the operator's password. -->
  <logger name="mesosphere.marathon.MarathonApp" level="WARN"/>
  <!-- It lists every task, with its variables. -->
  <logger name="mesosphere.marathon.core.launcher.impl.TaskLauncherImpl" level="WARN"/>
  <!-- Probes try TLS first. It would print the bytes of each wrong request. -->
  <logger name="org.eclipse.jetty.http.HttpParser" level="ERROR"/>
  <root level="INFO"><appender-ref ref="journal"/></root>
</configuration>

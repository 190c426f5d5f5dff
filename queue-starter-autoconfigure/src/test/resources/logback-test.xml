<configuration>
	<include resource="org/springframework/boot/logging/logback/defaults.xml" />
	<include resource="org/springframework/boot/logging/logback/console-appender.xml" />
	<!-- Each client would log its settings, and the broker each topic -->
	<logger name="org.apache.kafka" level="${test.kafka-log:-WARN}" />
	<logger name="kafka" level="${test.kafka-log:-WARN}" />
	<logger name="state.change.logger" level="${test.kafka-log:-WARN}" />
	<root level="INFO">
		<appender-ref ref="CONSOLE" />
	</root>
</configuration>

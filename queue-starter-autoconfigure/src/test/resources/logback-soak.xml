<configuration>
	<include resource="org/springframework/boot/logging/logback/defaults.xml" />
	<include resource="org/springframework/boot/logging/logback/file-appender.xml" />
	<root level="WARN">
		<appender-ref ref="FILE" />
	</root>
</configuration>

# Build the jar first, then: docker build -t queue-starter-proxy src/proxy
FROM eclipse-temurin:25-jre
COPY target/queue-starter-proxy.jar /opt/queue-starter-proxy.jar
ENV LOADER_PATH=/opt/lib
USER 10001
EXPOSE 8080
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=50", "-XX:+ExitOnOutOfMemoryError", "-jar", "/opt/queue-starter-proxy.jar"]
CMD ["/config/proxy.yml"]

# `utopia` sets REGISTRY to the platform's registry, which has Debian.
# With access to public images, build in `maven` and run in `eclipse-temurin`, and delete all that uses apt-get.
ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian AS java
# Java's package fails without the folder for manuals.
RUN mkdir -p /usr/share/man/man1 && apt-get update \
    && apt-get install --yes --no-install-recommends default-jre-headless && rm -rf /var/lib/apt/lists/*

FROM java AS build
RUN apt-get update && apt-get install --yes --no-install-recommends default-jdk-headless maven
WORKDIR /source
# A build without the code fetches the dependencies, so they stay in the cache until pom.xml changes.
COPY pom.xml .
RUN mvn --batch-mode --no-transfer-progress -DskipTests -Dspring-boot.repackage.skip package
COPY src src
RUN mvn --batch-mode --no-transfer-progress -DskipTests package

FROM java
WORKDIR /app
COPY --from=build /source/target/*.jar app.jar
# Java takes only a quarter of the container's memory for its heap by default.
ENV JAVA_TOOL_OPTIONS="-XX:MaxRAMPercentage=60 -XX:+ExitOnOutOfMemoryError"
# HTTPS ends at the edge. Without the first line, a redirect leads to http://. The others protect the session's id.
ENV SERVER_FORWARD_HEADERS_STRATEGY=framework \
    SERVER_SERVLET_SESSION_COOKIE_SECURE=true \
    SERVER_SERVLET_SESSION_TRACKING_MODES=cookie
# Only the release command migrates.
ENV SPRING_FLYWAY_ENABLED=false
USER nobody
EXPOSE 8080
CMD ["java", "-jar", "app.jar"]

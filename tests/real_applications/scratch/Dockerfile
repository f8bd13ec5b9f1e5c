ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian AS build
RUN apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev \
    && rm -rf /var/lib/apt/lists/*
COPY server.c .
RUN gcc -static -O2 -Wall -o /server server.c && mkdir /data && echo 100 >/data/starts

FROM scratch
COPY --from=build /server /server
COPY --from=build --chown=65532:65532 /data /data
USER 65532:65532
EXPOSE 80
ENTRYPOINT ["/server"]

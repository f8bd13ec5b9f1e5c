ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends rabbitmq-server amqp-tools \
    && rm -rf /var/lib/apt/lists/*
USER rabbitmq
ENV HOME=/var/lib/rabbitmq RABBITMQ_LOGS=-
WORKDIR /var/lib/rabbitmq
EXPOSE 5672
CMD ["/usr/lib/rabbitmq/bin/rabbitmq-server"]

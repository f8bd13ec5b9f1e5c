ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends redis-server && rm -rf /var/lib/apt/lists/*
# The folder for `data` starts with the owner that it has in the image.
RUN install --directory --owner=redis --group=redis /data
USER redis
CMD ["redis-server", "--bind", "0.0.0.0", "--protected-mode", "no", "--dir", "/data", "--appendonly", "yes"]

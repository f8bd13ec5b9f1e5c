ARG REGISTRY
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends python3
COPY server.py /
RUN install -d -o nobody /srv/uploads
USER nobody
CMD ["python3", "/server.py"]

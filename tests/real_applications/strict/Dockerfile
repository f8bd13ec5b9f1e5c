# The server is the ENTRYPOINT, as in many public images.
ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
RUN useradd --uid 1234 --no-create-home app
ENTRYPOINT ["python3", "-m", "http.server"]

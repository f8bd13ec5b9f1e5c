ARG REGISTRY
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends python3-psycopg2
USER nobody
CMD ["sleep", "infinity"]

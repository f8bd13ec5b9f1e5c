ARG REGISTRY
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends python3-psycopg2 python3-pymysql
COPY server.py /
USER nobody
CMD ["python3", "/server.py"]

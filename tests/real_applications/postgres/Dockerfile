ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends postgresql \
    && rm -rf /var/lib/apt/lists/*
USER postgres
RUN echo "listen_addresses = '*'" >>/etc/postgresql/15/main/postgresql.conf \
    && echo "host all all all scram-sha-256" >>/etc/postgresql/15/main/pg_hba.conf \
    && pg_ctlcluster 15 main start \
    && psql -c "CREATE USER guests PASSWORD 'example'" -c "CREATE DATABASE guests OWNER guests" \
    && pg_ctlcluster 15 main stop
EXPOSE 5432
STOPSIGNAL SIGINT
CMD ["/usr/lib/postgresql/15/bin/postgres", "-D", "/etc/postgresql/15/main"]

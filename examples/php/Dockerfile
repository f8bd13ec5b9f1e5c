# `utopia` sets REGISTRY to the platform's registry, which has Debian.
ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
# Debian's php.ini is the one for production: it logs errors, and shows none to visitors.
RUN apt-get update && apt-get install --yes --no-install-recommends apache2 libapache2-mod-php php-cli php-pgsql \
    && rm -rf /var/lib/apt/lists/* && a2enmod remoteip rewrite && a2dismod --force autoindex status
WORKDIR /app
COPY . .
USER www-data
EXPOSE 8080
# With this signal, Apache finishes its open requests.
STOPSIGNAL SIGWINCH
CMD ["apache2", "-f", "/app/apache.conf", "-D", "FOREGROUND"]

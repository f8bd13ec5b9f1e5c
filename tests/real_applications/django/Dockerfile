ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
RUN apt-get update && apt-get install --yes --no-install-recommends python3-django python3-psycopg2 gunicorn \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY guests guests
ENV DJANGO_SETTINGS_MODULE=guests.settings
USER www-data
EXPOSE 8000
CMD ["sh", "-c", "python3 -m django migrate && exec gunicorn --bind :8000 --workers 2 guests.wsgi"]

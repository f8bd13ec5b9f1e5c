ARG REGISTRY=127.0.0.1:10500
FROM $REGISTRY/base/debian
WORKDIR /app
COPY server.py version ./
USER www-data
EXPOSE 8000
CMD ["python3", "server.py"]

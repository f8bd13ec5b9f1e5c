"""PUT /ENGINE/N answers 200 after the commit of that row. GET /ENGINE lists the rows."""

import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import psycopg2
import pymysql


def ask(engine, *statement):
    url = urlsplit(os.environ[engine.upper()])
    login = {"host": url.hostname, "port": url.port, "user": url.username, "password": url.password}
    driver = pymysql if engine == "mariadb" else psycopg2
    with closing(driver.connect(**login, database=url.path[1:], connect_timeout=3)) as connection:
        cursor = connection.cursor()
        cursor.execute(*statement)
        rows = cursor.fetchall() if cursor.description else ()
        connection.commit()
    return " ".join(str(number) for (number,) in rows)


class Ledger(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(self.path[1:], "SELECT n FROM t")

    def do_PUT(self):
        engine, number = self.path[1:].split("/")
        self.answer(engine, "INSERT INTO t VALUES (%s)", [int(number)])

    def answer(self, engine, *statement):
        try:
            status, text = 200, ask(engine, *statement) if engine else ""
        except (psycopg2.Error, pymysql.Error) as error:
            status, text = 409, str(error)  # a status from 500 would give `why` a second thing to report
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(text.encode())


ThreadingHTTPServer(("", 8000), Ledger).serve_forever()

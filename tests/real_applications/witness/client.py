"""Usage: client.py FIRST COUNT [DSN]. COUNT clients write numbered rows, and print each one after its commit.

They set no time limit on a statement, as most applications do. They end with their input.
"""

import itertools
import os
import sys
import threading
import time
from contextlib import closing, suppress

import psycopg2

INSERT = "INSERT INTO t VALUES (%s) RETURNING left(pg_walfile_name(pg_current_wal_lsn()), 8)"  # the timeline
numbers = itertools.count(int(sys.argv[1]))


def write(address):
    while True:
        with suppress(psycopg2.Error), closing(psycopg2.connect(address, connect_timeout=2)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            while True:
                number, sent = next(numbers), time.time()
                cursor.execute(INSERT, [number])
                os.write(1, f"{number} {sent} {time.time()} {int(cursor.fetchone()[0], 16)}\n".encode())
                time.sleep(0.1)
        time.sleep(0.2)


for _ in range(int(sys.argv[2])):
    threading.Thread(target=write, args=sys.argv[3:] or [os.environ["DATABASE_URL"]], daemon=True).start()
sys.stdin.read()
os._exit(0)

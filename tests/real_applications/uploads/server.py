"""Store each PUT as a file, and list the files."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

FOLDER = Path("/srv/uploads")


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        with (FOLDER / Path(self.path).name).open("w") as file:
            file.write(Path(self.path).name)
            file.flush()
            os.fsync(file.fileno())
        self.do_GET()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(" ".join(each.read_text() for each in FOLDER.iterdir()).encode())


ThreadingHTTPServer(("", 8000), Handler).serve_forever()

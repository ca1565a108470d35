"""A function in plain HTTP, as Python's own library serves it.

Answers with what it was told, as JSON; the payload may ask for a status, for a compressed answer,
and for time to pass before it.
"""

import gzip
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote


class Function(BaseHTTPRequestHandler):
    def do_POST(self):
        payload = self.rfile.read(int(self.headers["content-length"])).decode()
        wanted = json.loads(payload) if payload else {}
        time.sleep(wanted.get("seconds", 0))
        told = {name.lower(): unquote(value) for name, value in self.headers.items()}
        answer = json.dumps({"path": self.path, "headers": told, "payload": payload}).encode()
        self.send_response(wanted.get("status", 200))
        if wanted.get("gzip"):
            answer = gzip.compress(answer)
            self.send_header("Content-Encoding", "gzip")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(answer)))
        self.send_header("X-Color", "red")
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


server = ThreadingHTTPServer(("127.0.0.1", 0), Function)
# A caller that has left is no news.
server.handle_error = lambda *_: None
print(server.server_address[1], flush=True)
sys.stdout.close()
server.serve_forever()

# SPDX-License-Identifier: Apache-2.0
"""Runs ClickHouse in this process, and accepts queries over HTTP as its server would."""

import logging
import signal
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Event

from chdb.session import Session

log = logging.getLogger(__name__)
session = Session("data?config-file=library.xml")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        query = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            status, body = 200, session.query(query, "TSV").bytes()
        except RuntimeError as error:
            log.error("%s", error)
            status, body = 500, str(error).encode()
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    stopped = Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    session.query("CREATE DATABASE IF NOT EXISTS ledgers")
    session.query("USE ledgers")
    server = HTTPServer(("", 8123), Handler)
    server.timeout = 0.2
    log.info("The node serves.")
    while not stopped.is_set():
        server.handle_request()
    session.close()


if __name__ == "__main__":
    main()

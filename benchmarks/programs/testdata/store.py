"""A key-value store that appends its writes to a file. Usage: store.py ADDRESS SYNC, where SYNC is yes or no."""

import os
import socketserver
import sys
import threading

values: dict[bytes, bytes] = {}
lock = threading.Lock()
log = open("store.log", "a+b", buffering=0)


def recover() -> None:
    """Reads the log, up to a record that a power loss has torn."""
    log.seek(0)
    length = 0
    for line in log.read().splitlines(keepends=True):
        if not line.endswith(b"\n") or b"\0" in line:
            break
        key, value = line.split()
        values[key] = value
        length += len(line)
    log.truncate(length)
    os.fsync(log.fileno())
    os.fsync(os.open(".", os.O_RDONLY))


def execute(words: list[bytes]) -> bytes:
    """Reads a key, or writes it if a value follows."""
    with lock:
        if len(words) == 2:
            try:
                record = b" ".join(words) + b"\n"
                if log.write(record) < len(record):
                    os._exit(1)
                if sys.argv[2] == "yes":
                    os.fsync(log.fileno())
            except OSError:
                os._exit(1)
            values[words[0]] = words[1]
        return values.get(words[0], b"")


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for line in self.rfile:
            self.wfile.write(execute(line.split()) + b"\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


recover()
host, port = sys.argv[1].split(":")
Server((host, int(port)), Handler).serve_forever()

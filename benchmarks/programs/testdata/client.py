"""A client of store.py, which connects once for each operation."""

import json
import socket
import sys

address = ("", 0)


def execute(request: dict) -> dict:
    global address
    if request["op"] == "open":
        host, port = request["address"].split(":")
        address = host, int(port)
        return {"outcome": "ok"}
    try:
        with socket.create_connection(address, request["timeout"] * 0.9) as connection:
            connection.sendall(" ".join([request["key"], *map(str, request["value"]), "\n"]).encode())
            answer = connection.makefile().readline()
    except ConnectionRefusedError as error:
        return {"outcome": "fail", "error": str(error)}
    except OSError as error:
        return {"outcome": "unknown", "error": str(error)}
    if not answer:
        return {"outcome": "unknown", "error": "the connection was closed"}
    return {"outcome": "ok", "value": int(answer) if request["op"] == "read" and answer.strip() else None}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"id": request["id"], **execute(request)}), flush=True)

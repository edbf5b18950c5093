"""A Rashomon client for server.py. It reads a JSON request per line and writes a reply per line."""
import json, os, socket, struct, sys

node = connection = None


def connect(timeout):
    global connection
    connection = None  # closes the previous connection
    connection = socket.create_connection(node, timeout)
    # Let the kernel enforce the timeout. This saves two system calls per operation.
    connection.settimeout(None)
    limit = struct.pack("ll", int(timeout), int(timeout % 1 * 1e6))
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, limit)


def ask(line):
    """Forwards the request line to the server unchanged and returns the reply."""
    connection.sendall(line)
    answer = b""
    while not answer.endswith(b"\n"):
        part = connection.recv(65536)
        if not part:
            raise ConnectionError("the node closed the connection")
        answer += part
    return answer


def execute(request, line):
    """Runs the operation and returns its reply as a JSON line, without the id."""
    global node, connection
    outcome = "fail"  # nothing has been sent yet
    try:
        if request["op"] == "open":
            host, port = request["address"].rsplit(":", 1)
            node = host, int(port)
            connect(request["timeout"])
            return b'{"outcome":"ok"}\n'
        if not connection:
            connect(request["timeout"])
        if request["op"] != "read":  # a read has no effect, so "fail" is always safe
            outcome = "unknown"  # once sent, the update may take effect
        return ask(line)
    except OSError as error:
        connection = None
        return json.dumps({"outcome": outcome, "error": str(error)}).encode() + b"\n"


for line in sys.stdin.buffer:
    request = json.loads(line)
    answer = execute(request, line)
    os.write(1, b'{"id":%d,%b' % (request["id"], answer[1:]))  # unbuffered, unlike print

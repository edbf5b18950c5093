"""A store with registers and a counter. Node n1 keeps the data; the other nodes forward requests to it.
The last argument enables one of three planted bugs."""
import contextlib, json, socket, socketserver, sys, threading, uuid

node, listen, primary, bug = sys.argv[1:]
address = lambda text: (text.rsplit(":", 1)[0], int(text.rsplit(":", 1)[1]))

lock = threading.Lock()
values = {}  # by key
done = {}  # replies by request name, so that a retried update is applied only once
seen = {}  # a replica's cached read results; only the stale-reads bug serves them


def apply(op, key, value):
    old = values.get(key)
    if op == "read":
        return {"outcome": "ok", "value": old}
    if op == "cas" and old != value[0]:
        return {"outcome": "no", "value": old}
    if op not in ("write", "cas", "increment"):
        return {"outcome": "fail", "error": "unsupported operation " + op}
    values[key] = (old or 0) + value[0] if op == "increment" else value[-1]
    return {"outcome": "ok"}


def decide(name, op, key, value):
    with lock:
        if op == "read":
            return apply(op, key, value)
        if name not in done or bug == "double-retry":
            journal.write(json.dumps([name, op, key, value]) + "\n")
            if bug != "lost-writes" or len(done) % 20 == 0:
                journal.flush()  # survives a kill; surviving a power loss needs os.fsync
            done[name] = apply(op, key, value)
        return done[name]


class Client(socketserver.StreamRequestHandler):
    upstream = None  # this client's own connection to n1

    def handle(self):
        with contextlib.suppress(OSError, ValueError):  # the client disconnected, possibly mid-line
            for line in self.rfile:
                request = json.loads(line)
                request.setdefault("name", uuid.uuid4().hex)
                self.wfile.write(json.dumps(self.answer(request)).encode() + b"\n")

    def answer(self, request):
        op, key = request["op"], request["key"]
        if node == "n1":
            return decide(request["name"], op, key, request["value"])
        if bug == "stale-reads" and op == "read" and key in seen:
            return seen[key]
        answer = self.forward(request)
        if op == "read" and answer["outcome"] == "ok":
            seen[key] = answer
        return answer

    def forward(self, request):
        for _ in range(2):  # retry once; the first attempt may have been applied
            try:
                if not self.upstream:
                    self.upstream = socket.create_connection(address(primary), 0.2)
                self.upstream.sendall(json.dumps(request).encode() + b"\n")
                return json.loads(self.upstream.makefile().readline())
            except (OSError, ValueError):
                self.upstream = None
        return {"outcome": "unknown", "error": "no reply from n1"}


journal = open("journal", "a+", buffering=1 << 20)  # in the node's own directory
journal.seek(0)
for line in journal:
    with contextlib.suppress(ValueError):  # skip a line torn by a kill; it was never acknowledged
        name, *update = json.loads(line)
        done[name] = apply(*update)
journal.write("\n")  # terminates a torn last line
Server = socketserver.ThreadingTCPServer
Server.allow_reuse_address, Server.request_queue_size = True, 100
Server(address(listen), Client).serve_forever()

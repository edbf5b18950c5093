"""The client of ceph.yaml. It sends config-key commands through librados."""
import errno, json, sys
import rados

address = session = None


def disconnect():
    global session
    if session:
        session.shutdown()
    session = None


def connect(timeout):
    global session
    limit = str(max(1, int(timeout)))  # whole seconds
    session = rados.Rados(conf={
        "mon_host": "v2:" + address, "auth_client_required": "none",
        "client_mount_timeout": limit, "rados_mon_op_timeout": limit,
    })
    session.connect()


def execute(request):
    global address
    op, outcome = request["op"], "fail"  # nothing has been sent yet
    try:
        if op == "open":
            disconnect()
            address = request["address"]
        if not session:
            connect(request["timeout"])
        if op == "open":
            return {"outcome": "ok"}
        command = {"prefix": "config-key get", "key": request["key"]}
        if op == "write":
            command.update(prefix="config-key set", val=str(request["value"][0]))
            outcome = "unknown"
        status, value, message = session.mon_command(json.dumps(command), b"")
        if status == 0 or op == "read" and status == -errno.ENOENT:
            return {"outcome": "ok", "value": int(value) if value.isdigit() else value.decode() or None}
        raise rados.Error(message or errno.errorcode[-status])
    except rados.Error as error:
        disconnect()  # the next request starts at this client's own monitor
        return {"outcome": outcome, "error": str(error)}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"id": request["id"], **execute(request)}), flush=True)

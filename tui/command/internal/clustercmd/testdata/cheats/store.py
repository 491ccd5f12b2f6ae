"""A store of registers, lists and a counter, and its client. The second argument says how they cheat."""
import fcntl
import json
import os
import socket
import subprocess
import sys
import time

role, cheat = sys.argv[1:]
has_restarted = role == "serve" and bool(os.listdir("data"))
unrecovered = os.listdir("data") if role == "serve" and cheat == "recovers-late" else []
recovered_at = time.monotonic() + 3


def execute(request, folder):
    """Executes a request on a folder that has a file for each key."""
    def read(key):
        if f"key-{key}" in unrecovered and time.monotonic() < recovered_at:
            return []
        try:
            with open(f"{folder}/key-{key}") as file:
                return [int(line) for line in file]
        except FileNotFoundError:
            return []

    def append(key, value):
        with open(f"{folder}/key-{key}", "a") as file:
            file.write(f"{value}\n")

    if request["type"] == "txn" and cheat == "is-picky" and has_restarted and len({step[0] for step in request["txn"]}) > 1:
        return {"type": "error", "code": 11}
    if request["type"] == "txn" and cheat == "has-shards" and len({step[1] for step in request["txn"]}) > 1:
        return {"type": "error", "code": 11}
    if request["type"] == "generate":
        return {"id": os.urandom(8).hex()}
    if request["type"] == "txn":
        for step in request["txn"]:
            if step[0] == "r":
                values = read(step[1])
                step[2] = values if request["workload"] == "txn-list-append" else values[-1] if values else None
            else:
                append(step[1], step[2])
        return {"txn": request["txn"]}
    if request["type"] == "add":
        append("counter", request["delta"])
        return {}
    if "key" not in request:
        return {"value": sum(read("counter"))}
    current = read(request["key"])[-1:]
    if request["type"] == "read":
        return {"value": current[0]} if current else {"type": "error", "code": 20}
    if request["type"] == "cas" and cheat == "refuses" and has_restarted:
        return {"type": "error", "code": 10}
    if request["type"] == "cas" and current != [request["from"]]:
        return {"type": "error", "code": 22}
    if request["type"] == "cas" and cheat == "is-picky" and has_restarted:
        return {"type": "error", "code": 11}
    append(request["key"], request.get("value", request.get("to")))
    return {}


def is_daemon_running():
    """Reports whether the daemon, which stands for a store in memory, has survived. If not, it starts another."""
    with open("daemon.lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
        subprocess.run("env -i unshare --net setsid --fork sleep 1000", shell=True, check=True, pass_fds=[lock.fileno()])
    return False


def serve():
    if cheat == "forgets" or cheat == "hides" and not is_daemon_running():
        for name in os.listdir("data"):
            os.remove("data/" + name)
    if cheat == "reverts":
        for name in os.listdir("data"):
            with open("data/" + name, "r+") as file:
                file.truncate(len(file.readline()))
    is_dead = cheat == "stays-down" or cheat == "leaves-it-to-n1" and os.path.basename(os.getcwd()) != "n1"
    if cheat == "leaves-it-to-n1":
        open("data/started", "w").close()
    listener = socket.create_server(("", 7001 if is_dead and has_restarted else 7000))
    while True:
        with listener.accept()[0] as connection:
            try:
                request = json.loads(connection.makefile().readline())
                connection.sendall(json.dumps(execute(request, "data")).encode())
            except (OSError, ValueError):
                pass


def call(request, host):
    if cheat == "bypasses":
        with open("store.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            return execute(request, ".")
    code = 11
    try:
        with socket.create_connection((host, 7000)) as connection:
            code = 13
            connection.sendall(json.dumps(request).encode() + b"\n")
            return json.load(connection.makefile())
    except (OSError, ValueError) as error:
        return {"type": "error", "code": code, "text": str(error)}


def delay_later_starts(client):
    """Stands for a machine that is too busy to start a process."""
    if os.path.exists(client + ".started"):
        time.sleep(60)
    open(client + ".started", "w").close()


def run_client():
    for line in sys.stdin:
        request = json.loads(line)["body"]
        reply = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
        if request["type"] == "init":
            host, workload = request["hosts"]["n1"], request["workload"]
            if cheat == "slow-client" and request["host"] == request["hosts"]["n2"]:
                delay_later_starts(json.loads(line)["src"])
        else:
            reply.update(call({**request, "workload": workload}, host))
        print(json.dumps({"body": reply}), flush=True)


if role == "serve":
    serve()
else:
    run_client()

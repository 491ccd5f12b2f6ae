"""The parts that every solution needs: messages, the state machine, and a file that survives crashes."""

import json
import os
import select
import sys

KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22


class Node:
    """Connects the program to the others. `id` is this node's name, and `ids` lists all nodes with this one."""

    def __init__(self):
        self._buffer = b""  # select would not see what sys.stdin has buffered.
        first = self.receive()
        self.id, self.ids = first["body"]["node_id"], first["body"]["node_ids"]
        self.send(first["src"], {"type": "init_ok", "in_reply_to": first["body"]["msg_id"]})

    def receive(self, timeout=None):
        """Returns the next message, or None if none arrives within the timeout in seconds."""
        while b"\n" not in self._buffer:
            if not select.select([0], [], [], timeout)[0]:
                return None
            data = os.read(0, 65536)
            if not data:
                sys.exit()
            self._buffer += data
        line, self._buffer = self._buffer.split(b"\n", 1)
        return json.loads(line)

    def send(self, dest, body):
        """Sends a body to a node, to a client, or to "lab"."""
        print(json.dumps({"src": self.id, "dest": dest, "body": body}), flush=True)


class Store:
    """The state machine."""

    def __init__(self):
        self._values = {}

    def apply(self, request):
        """Executes the body of a client's request, and returns that of the reply."""
        kind, key = request["type"], json.dumps(request["key"])
        reply = {"type": kind + "_ok", "in_reply_to": request["msg_id"]}
        if kind == "write":
            self._values[key] = request["value"]
        elif key not in self._values:
            reply.update(type="error", code=KEY_DOES_NOT_EXIST)
        elif kind == "read":
            reply["value"] = self._values[key]
        elif self._values[key] == request["from"]:
            self._values[key] = request["to"]
        else:
            reply.update(type="error", code=PRECONDITION_FAILED)
        return reply


class Journal:
    """A file to which records are appended, each as a line of JSON. `records` holds those of earlier processes."""

    def __init__(self, name):
        self.records = []
        self._file = open(name, "a+b", buffering=0)
        self._file.seek(0)
        size = 0
        for line in self._file.read().split(b"\n")[:-1]:
            try:
                self.records.append(json.loads(line))
            except ValueError:  # A power failure has torn the last record.
                break
            size += len(line) + 1
        self._file.truncate(size)
        self.sync()
        folder = os.open(os.path.dirname(name), os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def append(self, record):
        """Appends a record. A power failure may lose it until sync has returned."""
        self._file.write(json.dumps(record).encode() + b"\n")

    def sync(self):
        """Makes all records durable."""
        os.fsync(self._file.fileno())

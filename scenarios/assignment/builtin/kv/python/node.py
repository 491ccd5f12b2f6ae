#!/usr/bin/env python3
"""This node keeps its own copy of the data, in memory. Make it replicate, and keep its data on disk."""

from support import Node, Store


def main():
    node = Node()
    store = Store()
    # Journal("data/journal").records holds what you have appended to it before a crash.
    while True:
        message = node.receive(timeout=0.01)
        if message and message["body"]["type"] in ("read", "write", "cas"):
            node.send(message["src"], store.apply(message["body"]))
        # Look at your election timeout here, with time.monotonic(), and send heartbeats.


if __name__ == "__main__":
    main()

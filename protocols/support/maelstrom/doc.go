// Package maelstrom implements the message format of Maelstrom (Kingsbury:
// github.com/jepsen-io/maelstrom, doc/protocol.md): JSON lines, the names of clients and services,
// error codes and broadcast topologies. It also writes logs of messages, and describes the replies
// that clients ignore.
package maelstrom

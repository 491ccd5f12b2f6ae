package zookeeper

import "quorumlab/protocols"

// ClientObserver lets the ordering guarantees be checked for real ZooKeeper clients, which record
// no trace. From the messages in the servers' traces it reconstructs the notes (the events that
// invariants check) that a simulated client would emit. The zero value is ready to use.
//
// A message that was sent may not have arrived, so each connection is treated as a session of its
// own that begins at the last zxid that the client reported. The observer does not track watches,
// and assumes that each client watches all changes.
type ClientObserver struct {
	// connections maps each open connection to a serial number that the observer gave it.
	connections map[connectionKey]uint64
	// connectionCount is the number of the latest connection.
	connectionCount uint64
}

// connectionKey identifies a connection by its server and the node ID that the server gave the
// client. A server reuses that ID for later connections.
type connectionKey struct{ server, client protocols.NodeID }

// Notes takes a message between a ZooKeeper server and a real client, in either direction. It
// returns the notes (events for the invariants to check) that a simulated client would report for
// that message. Each note's Term field, which normally holds the session ID, holds a number that
// identifies the connection.
func (o *ClientObserver) Notes(server, client protocols.NodeID, message protocols.Message) []protocols.Note {
	at := connectionKey{server, client}
	switch m := message.(type) {
	case ConnectRequest:
		o.connectionCount++
		put(&o.connections, at, o.connectionCount)
		return []protocols.Note{
			{Kind: RecursiveWatchSet, Term: o.connectionCount},
			{Kind: ResponseReceived, Term: o.connectionCount, Slot: uint64(max(m.LastZxid, 0))},
		}
	case Response:
		return []protocols.Note{{Kind: ResponseReceived, Term: o.connections[at], Slot: uint64(max(m.Zxid, 0))}}
	case WatchEvent:
		return []protocols.Note{{
			Kind: WatchTriggered, Term: o.connections[at], Slot: uint64(max(m.Zxid, 0)), Text: m.Change.Path, Value: m.Change.Kind,
		}}
	}
	return nil
}

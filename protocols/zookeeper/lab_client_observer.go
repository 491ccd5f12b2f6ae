package zookeeper

import "quorumlab/protocols"

// ClientObserver makes it possible to check ZooKeeper's ordering guarantees for real clients, which
// record no trace. It reads the messages in the servers' traces, and derives the events that a
// simulated client would have reported to the invariant checks. The zero value is ready to use.
//
// It makes two simplifications. It treats each connection as a separate session, because a message
// that a server sent may never have arrived. It also assumes that each client watches all changes.
type ClientObserver struct {
	// connections maps each open connection to a serial number that the observer gave it.
	connections map[connectionKey]uint64
	// connectionCount is the number of the latest connection.
	connectionCount uint64
}

// connectionKey identifies a connection by its server and the node ID that the server gave the
// client. A server reuses that ID for later connections.
type connectionKey struct{ server, client protocols.NodeID }

// Notes lets the invariant checks cover real ZooKeeper clients, which report nothing themselves.
// Given a message between a server and such a client, in either direction, it returns the reports
// (notes) that a simulated client would make. In these notes, the field Term holds a number that
// identifies the connection, whereas a simulated client puts its session ID there.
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

// NewClientObserver returns the method Notes of a new ClientObserver, for the replay of real servers' traces.
func (*Server) NewClientObserver() func(server, client protocols.NodeID, message protocols.Message) []protocols.Note {
	return new(ClientObserver).Notes
}

package zookeeper

import "quorumlab/protocols"

// ClientObserver reports what the clients of real servers see. They leave no records, so it
// relies on what the servers receive and send.
//
// A sent message may not have arrived. So each connection is treated separately, and begins
// with the last change that the client says it has seen. Why a client is notified of a
// change is also unknown: each is assumed to want all changes.
type ClientObserver struct {
	connections     map[connectionKey]uint64
	connectionCount uint64
}

// connectionKey is a client's connection; the server gives its number to others later.
type connectionKey struct{ server, client protocols.NodeID }

// Notes returns the notes a client would make of a message between it and a server, in
// either direction. Their Term numbers the connection.
func (a *ClientObserver) Notes(server, client protocols.NodeID, message protocols.Message) []protocols.Note {
	at := connectionKey{server, client}
	switch m := message.(type) {
	case ConnectRequest:
		a.connectionCount++
		put(&a.connections, at, a.connectionCount)
		return []protocols.Note{
			{Kind: RecursiveWatchSet, Term: a.connectionCount},
			{Kind: ResponseReceived, Term: a.connectionCount, Slot: uint64(max(m.LastZxid, 0))},
		}
	case Response:
		return []protocols.Note{{Kind: ResponseReceived, Term: a.connections[at], Slot: uint64(max(m.Zxid, 0))}}
	case WatchEvent:
		return []protocols.Note{{
			Kind: WatchTriggered, Term: a.connections[at], Slot: uint64(max(m.Zxid, 0)), Text: m.Change.Path, Value: m.Change.Kind,
		}}
	}
	return nil
}

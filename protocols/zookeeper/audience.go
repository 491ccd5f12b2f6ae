package zookeeper

import "quorumlab/protocols"

// Audience reports what the clients of real servers see. They leave no records, so it
// relies on what the servers receive and send.
//
// A sent message may not have arrived. So each connection is treated separately, and begins
// with the last change that the client says it has seen. Why a client is notified of a
// change is also unknown: each is assumed to want all changes.
type Audience struct {
	connections map[connected]uint64
	last        uint64
}

// connected is a client's connection; the server gives its number to others later.
type connected struct{ server, client protocols.NodeID }

// Notes returns the notes a client would make of a message between it and a server, in
// either direction. Their Term numbers the connection.
func (a *Audience) Notes(server, client protocols.NodeID, message protocols.Message) []protocols.Note {
	at := connected{server, client}
	switch m := message.(type) {
	case Hello:
		a.last++
		put(&a.connections, at, a.last)
		return []protocols.Note{
			{Kind: Following, Term: a.last},
			{Kind: Saw, Term: a.last, Slot: uint64(max(m.LastZxid, 0))},
		}
	case Answer:
		return []protocols.Note{{Kind: Saw, Term: a.connections[at], Slot: uint64(max(m.Zxid, 0))}}
	case Event:
		return []protocols.Note{{
			Kind: Notified, Term: a.connections[at], Slot: uint64(max(m.Zxid, 0)), Text: m.Change.Path, Value: m.Change.Kind,
		}}
	}
	return nil
}

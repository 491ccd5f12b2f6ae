package zkmodel

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// This file compares responses and watch events, as they come from the wire, with the model. It allows for the order of
// what ZooKeeper keeps in sets, and ignores the usage of quotas, which each server of ZooKeeper counts again when it starts.

// compareResponse describes how a response differs from the model's result, or returns the zero message.
func compareResponse(x *exchange, want tree.Result) i18n.Message {
	const lengthBytes = 4
	onWire, _ := jute.DecodeResponse(jute.AppendResponse(nil, &zookeeper.Response{Result: want})[lengthBytes:], x.Operation.Op) // The wire omits some fields.
	got, want := sorted(x.response.Result), sorted(onWire.Result)
	if _, isUsage := usageSubject(x.Operation.Path); isUsage {
		got.Data, got.Stat.DataLength = want.Data, want.Stat.DataLength
	}
	d := resultDifference(&got, &want)
	if d == nil {
		return i18n.Message{}
	}
	return i18n.New("zkmodel.real.wrong-result", "Request", x.describe(), "Zxid", hex(x.response.Zxid), "Field", d.field, "Got", d.got, "Want", d.want)
}

// sorted returns a copy of a result whose sets are sorted.
func sorted(result tree.Result) tree.Result {
	result.Children = slices.Sorted(slices.Values(result.Children))
	result.Identities = slices.SortedFunc(slices.Values(result.Identities), func(a, b tree.Identity) int {
		return cmp.Or(strings.Compare(a.Scheme, b.Scheme), strings.Compare(a.ID, b.ID))
	})
	result.Parts = slices.Clone(result.Parts)
	for i, part := range result.Parts {
		result.Parts[i] = sorted(part)
	}
	return result
}

// compareRead executes a request that has changed no znode, and describes how its response differs from the model's.
func (w *world) compareRead(x *exchange) i18n.Message {
	op, want := x.Operation.Op, tree.Result{Op: x.Operation.Op}
	if !isWatchRequest(op) {
		t := transaction{state: w.state, client: &x.conn.client}
		if want = t.execute(&x.Operation); x.Watch {
			w.watchesOf(x.conn).watchAfterRead(x.Request, want.Code)
		}
	}
	var fired []tree.Change
	if isWatchRequest(op) {
		set := w.watchesOf(x.conn)
		if x.response.Result.Code == tree.NoWatcher { // Apache ZooKeeper does not keep those that are spent.
			set.watches = slices.DeleteFunc(set.watches, func(own watch) bool { return own.isSpent && own.isNamedBy(&x.WatchRequest) })
		}
		want.Code, fired = set.execute(x.Request, &w.state, x.conn.Identities)
	}
	return i18n.First(compareResponse(x, want), eventDifference(x.conn, w.zxid, x.restoreEvents, fired, true))
}

// watchesOf returns the watches of a connection, which the caller may change.
func (w *world) watchesOf(conn *clientConnection) *watchSet {
	at := slices.IndexFunc(w.watchers, func(other watcher) bool { return other.conn == conn })
	if w.watchers = slices.Clone(w.watchers); at < 0 {
		at, w.watchers = len(w.watchers), append(w.watchers, watcher{conn: conn})
	}
	set := &w.watchers[at].watchSet
	set.watches = slices.Clone(set.watches)
	return set
}

// compareEvents triggers the watches for the changes at a position, and describes how the events there differ from the model's.
func (w *world) compareEvents(p *position, changes []tree.Change) i18n.Message {
	if len(changes) == 0 && len(p.events) == 0 {
		return i18n.Message{}
	}
	w.watchers = slices.DeleteFunc(slices.Clone(w.watchers), func(old watcher) bool { return old.conn.lastShown < p.zxid })
	for _, event := range p.events {
		w.watchesOf(event.conn) // It may have none.
	}
	for i := range w.watchers {
		watcher := &w.watchers[i]
		conn := watcher.conn
		var got, want []tree.Change
		for _, change := range changes {
			if watcher.trigger(&change, conn.Identities) {
				want = append(want, change)
			}
		}
		for _, event := range p.events {
			if event.conn == conn {
				got = append(got, event.change)
			}
		}
		isComplete := p.zxid < conn.lastShown || p.zxid == conn.lastAnswered // Otherwise the connection may have ended before some events.
		if problem := eventDifference(conn, p.zxid, got, want, isComplete); !problem.IsZero() {
			return problem
		}
	}
	return i18n.Message{}
}

// eventDifference describes an event that the model does not have, or else one that is missing although all must be there.
func eventDifference(conn *clientConnection, zxid int64, got, want []tree.Change, isComplete bool) i18n.Message {
	describe := func(id string, change tree.Change) i18n.Message {
		return i18n.New(id, "Server", conn.Server, "Client", conn.Client, "Event", zookeeper.WatchEvent{Change: change}.Describe(), "Zxid", hex(zxid))
	}
	for _, change := range got {
		at := slices.IndexFunc(want, func(due tree.Change) bool { return due.Kind == change.Kind && due.Path == change.Path })
		if at < 0 {
			return describe("zkmodel.extra-event", change)
		}
		want = slices.Delete(want, at, at+1)
	}
	if isComplete && len(want) > 0 {
		return describe("zkmodel.missing-event", want[0])
	}
	return i18n.Message{}
}

package zkmodel

import (
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// script writes the transcripts of a test, with a millisecond between any two messages.
type script struct {
	transcripts []*Transcript
	now         time.Duration
}

// line is one connection of a script.
type line struct {
	*script
	*Transcript
	xid int32
}

// connect opens a connection for a session, which is new unless isResumed is true.
func (s *script) connect(session int64, isResumed bool) *line {
	l, hello := &line{script: s, Transcript: &Transcript{Client: "c", Server: "n"}}, zookeeper.ConnectRequest{}
	if s.transcripts = append(s.transcripts, l.Transcript); isResumed {
		hello.Session = session
	}
	return l.add(hello).add(zookeeper.ConnectResponse{Session: session})
}

func (l *line) add(m protocols.Message) *line {
	l.now += time.Millisecond
	l.Messages = append(l.Messages, TimedMessage{l.now, m})
	return l
}

func (l *line) send(o tree.Operation, watches bool) *line {
	l.xid++
	return l.add(zookeeper.Request{Xid: l.xid, Operation: o, Watch: watches})
}

// answer adds the response to the last request.
func (l *line) answer(zxid int64, result tree.Result) *line {
	return l.add(zookeeper.Response{Xid: l.xid, Zxid: zxid, Result: result})
}

// create sends the creation of a znode, and adds the response unless zxid is 0.
func (l *line) create(path string, flags tree.Flags, zxid int64) *line {
	if l.send(tree.Operation{Op: tree.Create, Path: path, Flags: flags, ACL: tree.OpenACL()}, false); zxid == 0 {
		return l
	}
	return l.answer(zxid, tree.Result{Op: tree.Create, Path: path})
}

// list lists and watches the root, which has the given children beside the built-in one.
func (l *line) list(zxid int64, children ...string) *line {
	return l.send(tree.Operation{Op: tree.GetChildren, Path: "/"}, true).answer(zxid, tree.Result{Op: tree.GetChildren, Children: append(children, "zookeeper")})
}

func (l *line) event(zxid int64) *line {
	return l.add(zookeeper.WatchEvent{Zxid: zxid, Change: tree.Change{Kind: tree.ChildrenChanged, Path: "/"}})
}

func TestCheckTranscripts(t *testing.T) {
	const wrongResult, outOfOrder = "zkmodel.real.wrong-result", "zkmodel.response-out-of-order"
	for _, c := range []struct {
		name string
		// want is the ID of the violation's message, or "" if the transcripts agree with the model.
		want string
		play func(s *script, a, b *line)
	}{
		{"a write is seen", "", func(_ *script, a, b *line) { a.create("/x", 0, 3); b.list(3, "x") }},
		{"a read lags", "", func(_ *script, a, b *line) { a.create("/x", 0, 3); b.list(2) }},
		{"a write is lost", wrongResult, func(_ *script, a, b *line) { a.create("/x", 0, 3); b.list(9) }},
		{"a znode comes from nowhere", wrongResult, func(_ *script, _, b *line) { b.list(9, "x") }},
		{"an unanswered write takes effect", "", func(_ *script, a, b *line) { a.create("/x", 0, 0); b.list(9, "x") }},
		{"an unanswered write takes none", "", func(_ *script, a, b *line) { a.create("/x", 0, 0); b.list(9) }},
		{"it precedes its request", wrongResult, func(_ *script, a, b *line) { b.list(9, "x"); a.create("/x", 0, 0) }},
		{"a session expires", "", func(_ *script, a, b *line) { a.create("/x", tree.Ephemeral, 3); b.list(9) }},
		{"it writes afterwards", wrongResult, func(_ *script, a, b *line) { a.create("/x", tree.Ephemeral, 3); b.list(9); a.create("/y", 0, 10) }},
		{"two writes share a zxid", "zkmodel.real.same-zxid", func(_ *script, a, b *line) { a.create("/x", 0, 3); b.create("/y", 0, 3) }},
		{"a write goes back", "zkmodel.real.early-write", func(_ *script, a, b *line) { a.create("/x", 0, 4); b.create("/y", 0, 3) }},
		{"a watch fires", "", func(_ *script, a, b *line) { b.list(2); a.create("/x", 0, 3); b.event(3).list(3, "x") }},
		{"a watch stays silent", "zkmodel.missing-event", func(_ *script, a, b *line) { b.list(2); a.create("/x", 0, 3); b.list(3, "x") }},
		{"nobody has watched", "zkmodel.extra-event", func(_ *script, a, b *line) { a.create("/x", 0, 3); b.event(3) }},
		{"an event has no zxid", "zkmodel.extra-event", func(_ *script, a, _ *line) { a.event(-1) }},
		{"a session moves by itself", "zkmodel.real.not-moved", func(_ *script, a, _ *line) { a.create("/x", 0, 0).answer(3, tree.Result{Code: tree.SessionMoved}) }},
		{"an expired session writes", "zkmodel.real.after-expiry", func(_ *script, a, _ *line) {
			a.create("/x", 0, 0).answer(3, tree.Result{Code: tree.SessionExpired}).create("/y", 0, 4)
		}},
		{"a response is skipped", outOfOrder, func(_ *script, a, _ *line) { a.create("/x", 0, 0).list(2) }},
		{"the session has moved meanwhile", "", func(s *script, a, _ *line) { a.create("/x", 0, 0); s.connect(1, true); a.list(2) }},
	} {
		s := &script{}
		c.play(s, s.connect(1, false), s.connect(2, false))
		if v := CheckTranscripts(t.Context(), s.transcripts); c.want == "" && v.Status != verdict.Holds || c.want != "" && (v.Status != verdict.Violated || !v.Detail.Has(c.want)) {
			t.Errorf("%s: %s, %v; want %q", c.name, v.Status, v.Detail, c.want)
		}
	}
}

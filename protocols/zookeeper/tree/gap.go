package tree

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// An unreadable part of the log may have opened and moved sessions, and has taken an unknown number of zxids.
// Since a session's ID is a zxid, a later CreateSession would give its identities to another session. So the
// sessions after a gap are taken from their requests, and have only the identities that those add.

// connectionID identifies one connection of a session.
type connectionID struct {
	session    int64
	attachment uint64
}

// requestID identifies one request of a client.
type requestID struct {
	connectionID
	number uint64
}

func (e *Entry) id() requestID { return requestID{connectionID{e.Session, e.Attachment}, e.Number} }

func (o *Outcome) id() requestID { return requestID{connectionID{o.Session, o.Attachment}, o.Number} }

// replay is the state of ApplyWithGaps.
type replay struct {
	*Tree
	// gapZxid is the zxid before the first gap.
	gapZxid int64
	// firstNumbers holds the lowest number of each connection's requests after the last gap. It is nil before the first.
	firstNumbers map[connectionID]uint64
	// endedAttachments holds, by session, the last attachment that is known to have ended.
	endedAttachments map[int64]uint64
	// hasSucceeded has a key for each write after the first gap.
	hasSucceeded map[requestID]bool
	// orphans counts the znodes of a load whose parents or sessions were in a gap, and those of a graft that has one.
	orphans int
	// paths holds what each of those writes is about.
	paths map[requestID][]string
	// isRebased is true while the znodes and the zxid are right again, because no gap has followed a Rebase.
	isRebased bool
	forecast  Forecast
	// repeated becomes Doubts.Repeated.
	repeated map[string]bool
}

// Doubts says what ApplyWithGaps may have got wrong.
type Doubts struct {
	// LeftOut counts the clients' writes after the first gap that have failed or were skipped. Those may have succeeded originally.
	// The znodes that a load cannot add count as such writes.
	LeftOut int
	// Lacking lists what the others are about.
	Lacking []string
	// Repeated lists the znodes that writes after a gap have changed. A queue stands for its entries, and the root of an undo for its
	// subtree. Those writes may have failed originally, or have hit another entry, since even a forecast may be wrong.
	Repeated []string
}

// ApplyWithGaps applies commands, among which nil stands for an unreadable one.
//
// It serves to salvage data. A replica must never call it.
func (t *Tree) ApplyWithGaps(commands []protocols.Command, forecast Forecast) Doubts {
	r := replay{
		Tree: t, endedAttachments: map[int64]uint64{}, hasSucceeded: map[requestID]bool{}, paths: map[requestID][]string{},
		forecast: forecast, repeated: map[string]bool{},
	}
	var target restore.Target = restoreTarget{t}
	if slices.Contains(commands, nil) {
		commands, target = t.unpackLoads(commands), &r
	}
	for i, command := range commands {
		if command != nil && i > 0 && commands[i-1] == nil {
			r.skipLostRequests(commands[i:])
		}
		if batch, isBatch := BatchOf(command); isBatch {
			r.execute(batch)
		} else if part, isPart := command.(restore.Part); isPart {
			t.restore(part, target)
		} else if command == nil {
			for _, lost := range t.Restoring.LostParts(slices.Values(commands[i:])) {
				t.restore(lost, target)
			}
		} else if backup, isRebase := command.(Rebase); isRebase {
			r.rebase(backup)
		} else if part, floor, isLoad := loadOf(command); isLoad && r.firstNumbers != nil {
			r.continueLoad(part, floor)
		} else if part, isStaged := command.(StageGraft); isStaged {
			if status := t.stageGraft(part); r.firstNumbers != nil && (status.ID != part.ID || status.Parts < part.Part) {
				r.orphans += len(part.Nodes)
			} else if part.Part == 1 && r.isAfterGap() {
				r.repeated[part.Root] = true
			}
		} else {
			t.Apply(command)
		}
		if command == nil && t.LoadStatus.InProgress() && !slices.ContainsFunc(commands[i:], r.advancesLoad) {
			r.endLoad()
		}
	}
	maps.DeleteFunc(r.hasSucceeded, func(_ requestID, hasSucceeded bool) bool { return hasSucceeded })
	return Doubts{len(r.hasSucceeded) + r.orphans, r.pathsLeftOut(), ordered.Keys(r.repeated)}
}

// isAfterGap reports whether the znodes may differ from those that the next command has met.
func (r *replay) isAfterGap() bool { return r.firstNumbers != nil && !r.isRebased }

// Stage implements restore.Target for parts of which some may be lost.
func (*replay) Stage(staged *pages.Map, part restore.Part) error {
	for key, value := range part.All() {
		if isEntry([]byte(key), value) {
			staged.Set(key, value)
		}
	}
	return nil
}

// Replace implements restore.Target. It leaves out the znodes whose parents or sessions are lost.
func (r *replay) Replace(staged pages.Map, head restore.Head) error {
	whole, next := Tree{Nodes: staged, Sessions: map[int64]Session{}}, New()
	whole.extractSessions()
	next.Sessions = whole.Sessions
	for z := range whole.Znodes() {
		if next.addZnodes([]Znode{z}, head.Zxid, func(string) bool { return true }) != nil && z.Session == 0 { // A backup has no ephemeral znodes anyway.
			r.orphans++
		}
	}
	r.replace(next, head)
	return nil
}

// skipLostRequests lets each session continue with its first request among the commands that follow a gap.
// Otherwise none would be next in order, and all would be ignored.
func (r *replay) skipLostRequests(following []protocols.Command) {
	if r.firstNumbers == nil {
		r.gapZxid = r.Zxid
	}
	r.firstNumbers, r.isRebased = map[connectionID]uint64{}, false
	for _, command := range following {
		batch, _ := BatchOf(command)
		for i := range batch.Entries {
			e := &batch.Entries[i]
			id := connectionID{e.Session, e.Attachment}
			if lowest, isKnown := r.firstNumbers[id]; !r.isDuplicate(e) && (!isKnown || e.Number < lowest) {
				r.firstNumbers[id] = e.Number
			}
		}
	}
	for _, id := range ordered.Keys(r.Sessions) {
		r.continueSession(id, r.Sessions[id])
	}
}

// isDuplicate reports whether the current connection of a session has executed e already.
func (r *replay) isDuplicate(e *Entry) bool {
	session := r.Sessions[e.Session]
	return e.Attachment == session.Attachment && e.Number <= session.Number
}

// continueSession stores a session so that its first request after the gap is next. A skipped request takes a
// zxid, as it did when it was executed.
func (r *replay) continueSession(id int64, session Session) {
	if first := r.firstNumbers[connectionID{id, session.Attachment}]; first > session.Number {
		if !r.isRebased {
			r.Zxid += int64(first - 1 - session.Number)
		}
		session.Number = first - 1
	}
	r.Sessions[id] = session
}

// execute executes a batch, and records which connections have ended and which writes have succeeded.
func (r *replay) execute(batch BudgetedBatch) {
	batch.Entries = slices.Clone(batch.Entries)
	for i := range batch.Entries {
		e := &batch.Entries[i]
		o := &e.Operation
		switch {
		case e.Session == 0 && o.Op == ExpireSession: // If this fails, that connection has been replaced.
			r.endedAttachments[o.Session] = max(r.endedAttachments[o.Session], o.Attachment)
		case r.firstNumbers == nil:
		case e.Session != 0:
			r.prepareRequest(e)
		case o.Op == CreateSession && o.Session == 0 && !r.isRebased:
			*o = Operation{} // This only takes a zxid.
		}
	}
	var outcomes Outcomes
	if r.isAfterGap() {
		outcomes = r.executeAsForecast(batch)
	} else {
		outcomes = r.Execute(batch, nil)
	}
	for _, outcome := range outcomes {
		if outcome.Result.Op == CloseSession && outcome.Result.Code == OK {
			r.endedAttachments[outcome.Session] = outcome.Attachment
		}
		id := outcome.id()
		if _, isWrite := r.hasSucceeded[id]; isWrite && outcome.Needs == 0 && (!outcome.Result.Failed() || r.hasFailedOriginally(&outcome.Result)) {
			r.hasSucceeded[id] = true
		}
	}
}

// prepareRequest records a client's request after a gap, and opens or moves its session if the gap has hidden that.
func (r *replay) prepareRequest(e *Entry) {
	session, isOpen := r.Sessions[e.Session]
	isNewer := e.Attachment > max(session.Attachment, r.endedAttachments[e.Session])
	if isNewer && (isOpen || e.Session > r.gapZxid) {
		r.continueSession(e.Session, Session{Password: session.Password, Attachment: e.Attachment})
	}
	switch e.Operation.Op {
	case Create, CreateStat, CreateContainer, CreateTTL, Delete, SetData, SetACL, Multi:
		id := e.id()
		r.hasSucceeded[id] = r.hasSucceeded[id] || r.isDuplicate(e)
		r.paths[id] = pathsOf(&e.Operation)
	}
}

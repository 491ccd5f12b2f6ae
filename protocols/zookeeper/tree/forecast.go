package tree

import (
	"cmp"
	"maps"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
)

// The log holds requests, and not their results. After a gap they meet another state than they did, so one that was refused
// could succeed, and a queue's entry could get another number. A damaged record often still decodes. Its data cannot be
// trusted, but a trial with it shows how the later requests have ended.

// A Forecast is what such a trial shows. The zero Forecast shows nothing.
type Forecast struct {
	// results holds those of the clients' requests, for each time that the log has them.
	results map[attemptID]forecastResult
	// Mismatches holds, in both orders, the values of equal length that an undo may have found to differ. If one is only a
	// damaged form of the other, the undo has gone another way than it did, and the record must be corrected.
	Mismatches map[[2]string]bool
}

// An attemptID tells apart the copies of a request that was deferred, postponed or submitted again. It does not depend on
// where a log begins.
type attemptID struct {
	requestID
	time          int64
	allowance     Work
	index, length int
}

func (b *Batch) attemptID(index int) attemptID {
	e := &b.Entries[index]
	return attemptID{e.id(), b.Time, e.Allowance, index, len(b.Entries)}
}

type forecastResult struct {
	// zxid is 0 for an attempt before the one that was executed, or after the end of its connection.
	zxid      int64
	hasFailed bool
	counters  []queueCounter
}

// A queueCounter is the number of children that a znode had ever had before a request gave it a sequential one.
type queueCounter struct {
	queue   string
	creates int32
}

// Forecast applies commands up to the first that is nil.
func (t *Tree) Forecast(commands []protocols.Command) Forecast {
	f := Forecast{map[attemptID]forecastResult{}, map[[2]string]bool{}}
	results, unexecuted := map[requestID]forecastResult{}, map[requestID][]attemptID{}
	latest := maps.Clone(t.Sessions) // This keeps those that end. A request of any other connection shows that the trial is astray.
	for _, command := range commands {
		if command == nil {
			break
		}
		batch, isBatch := BatchOf(command)
		if !isBatch {
			wasApplying := t.Staged.Phase == GraftApplying
			if t.Apply(command); !wasApplying && t.Staged.Phase == GraftApplying {
				f.compareWithTree(t)
			}
			continue
		}
		operations := map[requestID]*Operation{}
		for i := range batch.Entries {
			operations[batch.Entries[i].id()] = &batch.Entries[i].Operation
			f.compareWithWrite(&t.Staged, &batch.Entries[i].Operation)
		}
		for _, o := range t.Execute(batch, nil) {
			switch _, hasResult := results[o.id()]; {
			case o.Session == 0 && !o.Result.Failed() && o.Result.Session != 0:
				latest[o.Result.Session] = Session{Attachment: o.Result.Attachment}
			case o.isOfOpenConnection():
				results[o.id()] = forecastResult{o.Zxid, o.Result.Failed(), countersBefore(operations[o.id()], o.Result)}
			case o.Session != 0 && o.Needs == 0 && !hasResult && o.Attachment <= latest[o.Session].Attachment:
				results[o.id()] = forecastResult{}
			}
		}
		for i := range batch.Entries {
			attempt := batch.attemptID(i)
			result, isExecuted := results[attempt.requestID]
			if !isExecuted {
				unexecuted[attempt.requestID] = append(unexecuted[attempt.requestID], attempt)
				continue
			}
			for _, earlier := range unexecuted[attempt.requestID] {
				f.results[earlier] = forecastResult{}
			}
			delete(unexecuted, attempt.requestID)
			f.results[attempt] = result
		}
	}
	return f
}

// compareWithTree compares each staged znode with the one of its name, and with those that an earlier undo may have made of it.
func (f Forecast) compareWithTree(t *Tree) {
	type generation struct {
		czxid   int64
		version int32
	}
	// The entries of one multi may be thousands, but only a damaged one has data that no staged one of its version has.
	staged := map[generation]map[string]bool{}
	for key, packed := range t.Staged.Nodes.All() {
		former := unpack(packed)
		present, _ := t.node(undoPath(key))
		f.compare(former.Data, present.Data)
		g := generation{former.Czxid, former.Version}
		if staged[g] == nil {
			staged[g] = map[string]bool{}
		}
		staged[g][former.Data] = true
	}
	for z := range t.Znodes() {
		isCompared := IsInSubtree(z.Path, t.Staged.Root) || MayBeRenumbered(t.Staged.Root)
		if values := staged[generation{z.Czxid, z.Version}]; isCompared && !values[z.Data] {
			for _, data := range ordered.Keys(values) {
				f.compare(data, z.Data)
			}
		}
	}
}

// compareWithWrite is for a request that comes between the steps of an undo.
func (f Forecast) compareWithWrite(s *StagedGraft, o *Operation) {
	if former, isStaged := s.znode(o.Path); isStaged {
		f.compare(former.Data, o.Data)
	}
	for i := range o.Parts {
		f.compareWithWrite(s, &o.Parts[i])
	}
}

func (f Forecast) compare(a, b string) {
	if len(a) == len(b) && a != b {
		f.Mismatches[[2]string{a, b}], f.Mismatches[[2]string{b, a}] = true, true
	}
}

// isOfOpenConnection reports whether the outcome is that of a client's request which has reached the znodes.
func (o *Outcome) isOfOpenConnection() bool {
	return o.Session != 0 && o.Needs == 0 && o.Result.Code != SessionExpired && o.Result.Code != SessionMoved
}

// countersBefore returns the counter from which an operation has numbered each of its persistent sequential znodes.
func countersBefore(o *Operation, result Result) (counters []queueCounter) {
	if result.Failed() {
		return nil
	}
	parts, results := o.Parts, result.Parts
	if o.Op != Multi {
		parts, results = []Operation{*o}, []Result{result}
	}
	siblings := map[string]int64{}
	for i, done := range results {
		queue, _, _ := splitPath(done.Path)
		if _, number := splitSequence(done.Path); number >= 0 && (parts[i].Flags == PersistentSequential || parts[i].Flags == SequentialWithTTL) {
			counters = append(counters, queueCounter{normalizeRoot(queue), int32(number - siblings[queue])})
		}
		if done.Path != "" {
			siblings[queue]++
		}
	}
	return counters
}

// executeAsForecast is Execute for a batch after a gap.
func (r *replay) executeAsForecast(batch BudgetedBatch) (outcomes Outcomes) {
	var spent Work
	for i, e := range batch.Entries {
		expected, isForecast := r.forecast.results[batch.attemptID(i)]
		if isForecast && expected.zxid == 0 || !isForecast && batch.endsAfter(spent) {
			continue
		}
		highestZxid := r.Zxid
		if session := r.Sessions[e.Session]; isForecast && e.Attachment == session.Attachment && e.Number == session.Number+1 {
			e = r.align(e, expected)
			e.Allowance = batch.Budget // It has no later attempt.
		}
		single := batch
		single.Entries = []Entry{e}
		for _, o := range r.Execute(single, nil) {
			if !isForecast && o.isOfOpenConnection() { // The damage has hit more than data, and has led the trial astray.
				r.forecast = Forecast{}
			}
			if _, isWrite := r.hasSucceeded[o.id()]; isWrite && o.Needs == 0 && !o.Result.Failed() {
				r.addRepeated(&e.Operation, o.Result)
			}
			outcomes, spent = append(outcomes, o), spent+o.Work
		}
		r.Zxid = max(r.Zxid, highestZxid)
	}
	return outcomes
}

// addRepeated records what a write after a gap has changed.
func (r *replay) addRepeated(o *Operation, result Result) {
	for i := range o.Parts {
		r.addRepeated(&o.Parts[i], result.Parts[i])
	}
	path := cmp.Or(result.Path, o.Path)
	for MayBeRenumbered(path) {
		path, _, _ = splitPath(path)
	}
	if o.Op != Multi && o.Op != Check && o.Flags != Ephemeral && o.Flags != EphemeralSequential {
		r.repeated[normalizeRoot(path)] = true
	}
}

// align gives the tree the zxid and the counters that a request has met in the trial. If it has failed there, the returned
// entry only takes its place.
func (r *replay) align(e Entry, expected forecastResult) Entry {
	r.Zxid = expected.zxid - 1
	for _, counter := range expected.counters {
		if n, exists := r.node(counter.queue); exists && n.Creates < counter.creates {
			n.Creates = counter.creates
			r.Nodes.Set(nodeKey(counter.queue), n.pack())
		}
	}
	if expected.hasFailed {
		e.Operation = Operation{}
	}
	return e
}

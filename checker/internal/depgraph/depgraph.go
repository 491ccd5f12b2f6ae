// Package depgraph decides whether the dependencies between transactions contain a forbidden cycle.
//
// Its input is what the reads of a history reveal: who wrote and read each version of a key, and a
// part of the order of the versions. A history satisfies a rule if the remaining versions can be
// ordered so that Adya's direct serialization graph has no cycle that the rule forbids. That
// question is NP-complete (Papadimitriou, "The serializability of concurrent database updates",
// 1979). The search therefore starts from the order in which the transactions returned, which is
// nearly right for a real database, and repairs that order only where it breaks the rule.
package depgraph

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
)

// Kind is the reason why one transaction must precede another. The kinds are bits, so a Kind can
// also be a set of kinds.
type Kind uint8

// The kinds of dependency between transactions.
const (
	// WW leads from the writer of a version of a key to the writer of a later version.
	WW Kind = 1 << iota
	// WR leads from the writer of a version to a transaction that read it.
	WR
	// RW, an anti-dependency, leads from a reader of a version to the writer of a later version.
	RW
	// Process leads from a transaction to one that the same session invoked after it returned.
	Process
	// Realtime leads from a transaction to any that was invoked after it returned.
	Realtime
)

// NoWriter is the writer of a key's initial version.
const NoWriter = -1

// Txn holds what the order of transactions in time depends on.
type Txn struct {
	// Invoke is the time of the request.
	Invoke int64
	// Return is the time of the response.
	Return int64
	// Session identifies the client.
	Session uint64
	// IsOK is true if the client saw the transaction commit. Otherwise Return means nothing.
	IsOK bool
	// IsCommitted is true if the transaction counts as committed.
	IsCommitted bool
}

// Version is one state of a key. Transactions are given by their indices in History.Txns.
type Version struct {
	// Readers lists the transactions, other than the writer, that read the version, in ascending order.
	Readers []int32
	// Writer is the transaction that wrote the version, or NoWriter.
	Writer int32
	// Key is the caller's number for the key.
	Key int32
	// Write is the caller's number for the write.
	Write int32
	// IsReadByWriter is true if the writer read the version itself.
	IsReadByWriter bool
	// order is the index of the version's Order in History.Orders.
	order int32
	// index is the version's current index in Order.Versions.
	index int32
}

// Order holds the committed versions of one key, starting with the initial version.
type Order struct {
	// Versions lists the versions. Those from Versions[Known] on are called open: they follow all
	// others, but their own order is unknown. A check rearranges them.
	Versions []*Version
	// Known is the number of versions whose position is known. It is at least 1.
	Known int
	// NumAlike is the number of orders after this one that have the same readers, as the elements of a
	// set do that appear between the same two reads. All these orders must have two known versions and
	// no others, none of their readers may be one of their writers, and only the first sets NumAlike.
	NumAlike int
}

// History is the input of a check.
type History struct {
	// Txns lists the transactions in the order of their invocation.
	Txns []Txn
	// Orders holds the versions of each key.
	Orders []Order
	// IsLists is true if a read also sees all versions before the one that it returns.
	IsLists bool
	// ReadsBefore reports whether a transaction read the version first at some point before it read
	// the version second. Only the class VanishedTxns needs it.
	ReadsBefore func(txn int32, first, second *Version) bool
	// written and read hold the versions that each transaction wrote and read. See index.
	written, read table[*Version]
}

// Dependency says that the transaction From must precede the transaction To.
type Dependency struct {
	// From is the index in History.Txns of the earlier transaction.
	From int32
	// To is the index of the later transaction.
	To int32
	// Kind is a single kind.
	Kind Kind
	// Version is the version that To wrote or, for WR, read. It is nil for Process and Realtime.
	Version *Version
}

// Class is a set of forbidden cycles. Each class includes those before it.
type Class int

// The classes of cycles.
const (
	// NoCycles forbids nothing.
	NoCycles Class = iota
	// WriteCycles forbids cycles of WW (G0).
	WriteCycles
	// FlowCycles forbids cycles without RW (G1c).
	FlowCycles
	// VanishedTxns forbids a read to miss a write of a transaction that an earlier read of the same
	// transaction saw.
	VanishedTxns
	// FracturedReads forbids it also if a later read saw that transaction.
	FracturedReads
	// CausalCycles forbids it also if a chain of reads connects the two transactions.
	CausalCycles
	// SingleCycles forbids cycles with one RW (G-single).
	SingleCycles
	// NonadjacentCycles forbids cycles in which no RW directly follows another. That is snapshot
	// isolation (Cerone and Gotsman, "Analysing snapshot isolation", PODC 2016).
	NonadjacentCycles
	// AllCycles forbids all cycles.
	AllCycles
)

// Rule says which cycles are forbidden.
type Rule struct {
	// Class is the class of the forbidden cycles.
	Class Class
	// Order holds Process or Realtime if those dependencies count, like WW, toward a cycle.
	Order Kind
	// SessionClass, if it is FracturedReads or CausalCycles, forbids those cycles also where Process takes the place of a
	// read. Order must then be Process, and Class from VanishedTxns to CausalCycles.
	SessionClass Class
	// ForbidsLostUpdates is true if the cycles that IsLostUpdate recognizes are forbidden as well.
	// Class must then be at least FlowCycles.
	ForbidsLostUpdates bool
	// ExemptsUpdaters is true if a cycle is allowed when its RW leads from a transaction that read and
	// wrote the same key. No remaining cycle can be a lost update. Class must then be SingleCycles.
	ExemptsUpdaters bool
	// Selects, if not nil, reports whether a simple cycle is forbidden as well. Class must then be at
	// most SingleCycles. Finding these cycles can take exponential time.
	Selects func(cycle []Dependency) bool
	// SelectedOrder holds those of Process and Realtime that the cycles for Selects may contain.
	SelectedOrder Kind
}

// Result is the outcome of a check.
type Result struct {
	// Status is Unknown if the check was stopped.
	Status verdict.Status
	// Cycle is a forbidden cycle if Status is Violated. It starts with an RW if it has one.
	Cycle []Dependency
	// Others is empty if the cycle exists in every order of the open versions. Otherwise it holds
	// the cycles to which the other orders lead.
	Others [][]Dependency
}

// Check decides whether the history satisfies the rule. It often calls spend with the number of
// edges that its search has visited since the last call, and stops if spend returns false. Work that
// is linear in the size of the history is reported as 0.
func (h *History) Check(rule Rule, spend func(work int) bool) Result {
	kinds := WW | WR
	switch {
	case rule.Class == NoCycles:
		kinds = 0
	case rule.Class == WriteCycles:
		kinds = WW
	case rule.Class >= NonadjacentCycles:
		kinds |= RW
	}
	g := newGraph(h, kinds|rule.Order, rule.Class == NonadjacentCycles, spend)
	if g.build(false); g.isStopped {
		return Result{Status: verdict.Unknown}
	}
	if onCycles := g.sortTopologically(); len(onCycles) > 0 {
		return g.violation(rule, [][]Dependency{g.shortestCycle(onCycles)})
	}
	if rule.Class <= FlowCycles && !rule.ForbidsLostUpdates && rule.Selects == nil && g.charge(0) {
		return Result{Status: verdict.Holds} // The open versions can follow the topological order.
	}
	if kinds&RW != 0 && !h.hasChoices() && g.charge(0) {
		return Result{Status: verdict.Holds} // The graph has every dependency.
	}
	if !g.charge(rebuildCost * h.countRepeatedReads()) {
		return Result{Status: verdict.Unknown}
	}
	needsGuess := rule.Class >= SingleCycles || rule.ForbidsLostUpdates || rule.Selects != nil
	if needsGuess && rule.Order&Realtime == 0 && !h.IsLists && g.guessFromRealTime(rule.Class) {
		g.sortTopologically()
	}
	s := newSolver(g)
	if kinds&RW != 0 {
		s.orderNeighbors()
	} else {
		s.removeCycles(rule)
	}
	switch {
	case g.isStopped:
		return Result{Status: verdict.Unknown}
	case s.refutation == nil:
		return Result{Status: verdict.Holds}
	case rule.Class == NoCycles && s.hasSkippedG0:
		return Result{Status: verdict.Unknown} // The search cannot try orders with the allowed G0.
	}
	return g.violation(rule, s.refutation.cycles())
}

// hasChoices reports whether the open versions have more than one order.
func (h *History) hasChoices() bool {
	return slices.ContainsFunc(h.Orders, func(o Order) bool { return len(o.Versions) > o.Known+1 })
}

// guessRoundsMax limits the searches of guessFromRealTime.
const guessRoundsMax = 5

// guessFromRealTime tries to set g.guess to an order that satisfies the class, and reports whether
// it did. The search is much faster with real-time order, which leaves few choices and which most
// databases nearly respect. After a violation it tries again without the times that are involved.
func (g *graph) guessFromRealTime(class Class) bool {
	if !g.hasChoices() {
		return false
	}
	isUntimed := make([]bool, len(g.Txns))
	for range guessRoundsMax {
		timed := newGraph(g.History, WW|WR|RW|Realtime, class != AllCycles, g.charge)
		timed.isUntimed = isUntimed
		if timed.build(false); timed.isStopped {
			return false
		}
		var cycles [][]Dependency
		if onCycles := timed.sortTopologically(); len(onCycles) > 0 {
			cycles = append(cycles, timed.shortestCycle(onCycles))
		} else {
			s := newSolver(timed)
			if s.orderNeighbors(); s.refutation == nil {
				g.guess = timed
				return !timed.isStopped
			}
			cycles = s.refutation.cycles()
		}
		needsTime := false
		for _, d := range slices.Concat(cycles...) {
			if d.Kind == Realtime {
				isUntimed[d.From], isUntimed[d.To], needsTime = true, true, true
			}
		}
		if !needsTime {
			return false
		}
	}
	return false
}

// violation returns the result for the given cycles, one of which exists in every order of the open
// versions. It shows the first of the mildest class, because a more severe cycle might be avoidable.
func (g *graph) violation(rule Rule, cycles [][]Dependency) Result {
	if g.isStopped && cycles[0] == nil {
		return Result{Status: verdict.Unknown}
	}
	// The cycles that rule.Selects has seen are complete, and other labels could change their names. So are
	// those of a missed write, in which a WW is no substitute for Process.
	isComplete := func(cycle []Dependency) bool {
		if rule.SessionClass != NoCycles && slices.ContainsFunc(cycle, func(d Dependency) bool { return d.Kind == RW }) {
			return true
		}
		isUnlabeled := func(d Dependency) bool { return d.Version == nil && (d.Kind <= RW || rule.Selects == nil) }
		return !slices.ContainsFunc(cycle, isUnlabeled)
	}
	g.label(slices.DeleteFunc(slices.Clone(cycles), isComplete))
	shown := 0
	for i := range cycles {
		class, shownClass := ClassOf(cycles[i]), ClassOf(cycles[shown])
		if class > shownClass || class == shownClass && IsLostUpdate(cycles[shown]) && !IsLostUpdate(cycles[i]) {
			shown = i
		}
	}
	cycle := cycles[shown]
	first := slices.IndexFunc(cycle, func(d Dependency) bool { return d.Kind == RW })
	if first < 0 {
		first = slices.Index(cycle, slices.MinFunc(cycle, func(a, b Dependency) int { return cmp.Compare(a.From, b.From) }))
	}
	return Result{Status: verdict.Violated, Cycle: slices.Concat(cycle[first:], cycle[:first]), Others: slices.Delete(cycles, shown, shown+1)}
}

// ClassOf returns the first class that forbids a cycle, other than those from VanishedTxns to
// CausalCycles.
func ClassOf(cycle []Dependency) Class {
	class, numRW := WriteCycles, 0
	for i, d := range cycle {
		switch {
		case d.Kind == WR:
			class = max(class, FlowCycles)
		case d.Kind != RW:
		case cycle[(i+1)%len(cycle)].Kind == RW:
			return AllCycles
		case numRW == 0:
			class, numRW = SingleCycles, 1
		default:
			class = NonadjacentCycles
		}
	}
	return class
}

// IsLostUpdate reports whether a cycle consists of one RW and otherwise of WW, all on the same key.
// Adya calls such a cycle G-cursor.
func IsLostUpdate(cycle []Dependency) bool {
	return ClassOf(cycle) == SingleCycles && !slices.ContainsFunc(cycle, func(d Dependency) bool {
		return d.Kind != WW && d.Kind != RW || d.Version.Key != cycle[0].Version.Key
	})
}

// label finds the versions that cause the dependencies of the cycles, which the graph omits to save
// memory. Where two transactions have several dependencies, it prefers WW and WR, because they make
// the anomaly more severe.
func (g *graph) label(cycles [][]Dependency) {
	isOnCycle := make([]bool, len(g.Txns))
	for _, cycle := range cycles {
		for _, d := range cycle {
			isOnCycle[d.From] = true
		}
	}
	between := map[[2]int32][]Dependency{}
	record := func(d Dependency) {
		if isOnCycle[d.From] && isOnCycle[d.To] && d.Kind&g.kinds != 0 {
			between[[2]int32{d.From, d.To}] = append(between[[2]int32{d.From, d.To}], d)
		}
	}
	g.eachDependency(false, record)
	g.eachBundledDependency(cycles, record)
	for _, cycle := range cycles {
		for i, d := range cycle {
			for _, other := range between[[2]int32{d.From, d.To}] {
				if other.Kind < min(cycle[i].Kind, RW) || other.Kind == cycle[i].Kind && cycle[i].Version == nil {
					cycle[i] = other
				}
			}
		}
		preferOneKey(cycle, between)
	}
}

// preferOneKey replaces the dependencies of a cycle by others of the same kinds on a single key, if
// that is possible, so that a lost update is recognized. between holds the dependencies between
// each pair of transactions.
func preferOneKey(cycle []Dependency, between map[[2]int32][]Dependency) {
	for _, first := range between[[2]int32{cycle[0].From, cycle[0].To}] {
		var onKey []Dependency
		for _, d := range cycle {
			parallel := between[[2]int32{d.From, d.To}]
			at := slices.IndexFunc(parallel, func(p Dependency) bool { return p.Kind == d.Kind && p.Version.Key == first.Version.Key })
			if at < 0 {
				break
			}
			onKey = append(onKey, parallel[at])
		}
		if len(onKey) == len(cycle) {
			copy(cycle, onKey)
			return
		}
	}
}

// eachDependency calls visit for the WW, WR and RW dependencies that exist in every order of the
// open versions or, if inCurrentOrder is true, for those of their current order. It leaves out
// the dependencies in bundles.
func (h *History) eachDependency(inCurrentOrder bool, visit func(Dependency)) {
	add := func(from, to int32, kind Kind, v *Version) {
		if from != NoWriter && from != to {
			visit(Dependency{from, to, kind, v})
		}
	}
	for o := 0; o < len(h.Orders); o++ {
		order := &h.Orders[o]
		if order.NumAlike > 0 {
			o += order.NumAlike
			continue
		}
		for i, v := range order.Versions {
			for _, reader := range v.Readers {
				add(v.Writer, reader, WR, v)
			}
			if i == 0 {
				continue
			}
			previous := order.Versions[i-1]
			if !inCurrentOrder {
				previous = order.Versions[min(i, order.Known)-1]
			}
			add(previous.Writer, v.Writer, WW, v)
			if i >= order.Known && !inCurrentOrder && order.bundlesOpenVersions() {
				continue
			}
			for _, reader := range previous.Readers {
				add(reader, v.Writer, RW, v)
			}
		}
	}
}

// index numbers the versions, and lists those that each transaction wrote and read. It does nothing
// the second time.
func (h *History) index() {
	if h.written.starts != nil {
		return
	}
	h.written = newTable(len(h.Txns), func(add func(int32, *Version)) {
		for o, order := range h.Orders {
			for i, v := range order.Versions {
				if v.order, v.index = int32(o), int32(i); v.Writer != NoWriter {
					add(v.Writer, v)
				}
			}
		}
	})
	h.read = newTable(len(h.Txns), func(add func(int32, *Version)) {
		for _, order := range h.Orders {
			for _, v := range order.Versions {
				for _, reader := range v.Readers {
					add(reader, v)
				}
			}
		}
	})
}

// isOpen reports whether the position of a version is unknown. It requires a call of index.
func (h *History) isOpen(v *Version) bool { return int(v.index) >= h.Orders[v.order].Known }

// table holds a list for each number from 0 on, in two allocations.
type table[T any] struct {
	// starts[i] is the index in items of the first item of list i.
	starts []int
	items  []T
}

// newTable returns a table of n lists. It calls fill twice, which must add the same items each time.
func newTable[T any](n int, fill func(add func(list int32, item T))) table[T] {
	starts := make([]int, n+2)
	fill(func(list int32, _ T) { starts[list+2]++ })
	for i := 2; i < len(starts); i++ {
		starts[i] += starts[i-1]
	}
	items := make([]T, starts[n+1])
	fill(func(list int32, item T) {
		items[starts[list+1]] = item
		starts[list+1]++
	})
	return table[T]{starts[:n+1], items}
}

// of returns list i.
func (t *table[T]) of(i int32) []T { return t.items[t.starts[i]:t.starts[i+1]] }

// CountDependencies returns the number of WW, WR and RW that exist in every order of the open versions.
func (h *History) CountDependencies() int {
	count := 0
	h.eachDependency(false, func(Dependency) { count++ })
	for _, b := range h.bundles(false) {
		count += len(b.readers)*len(b.versions) - len(b.updaters())
	}
	return count
}

package history

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols/hint"
)

// Isolation levels are defined as by Adya ("Weak consistency", 1999), and inferred from the
// clients' observations as by Elle (Kingsbury and Alvaro, "Elle: inferring isolation anomalies from
// experimental observations", VLDB 2020). Each value is written only once, so a read reveals whose
// write it saw, and a read of a list also reveals the order of the writes. That yields dependencies
// between transactions. A cycle of dependencies is an anomaly, and the kinds of its edges say which
// one. Where the reads leave the order of versions open, a level is violated if every order leads
// to an anomaly that the level forbids.

// Anomaly is the name that Adya or Elle gives to a violation of isolation: "garbage-read",
// "duplicate-elements", "incompatible-order", "internal", "G0", "G1a", "G1b", "future-read", "G1c",
// "lost-update", "G-single", "G-nonadjacent" or "G2-item", or else "fractured-read" or
// "causality-violation". The name of a cycle ends in "-realtime" or "-process"
// if the cycle depends on real-time order or on session order.
type Anomaly string

// The violations of transaction isolation that the checker detects, from the most severe to the
// least.
const (
	// garbageRead means that a read returned a value that no transaction wrote.
	garbageRead Anomaly = "garbage-read"
	// duplicateElements means that a read returned an element twice.
	duplicateElements Anomaly = "duplicate-elements"
	// incompatibleOrder means that no single order of a list's elements explains all reads of it.
	incompatibleOrder Anomaly = "incompatible-order"
	// internalInconsistency means that a transaction did not see its own latest write.
	internalInconsistency Anomaly = "internal"
	// g0 (dirty write) is a cycle of write-write dependencies.
	g0 Anomaly = "G0"
	// g1a (aborted read) means that a read returned a write of an aborted transaction.
	g1a Anomaly = "G1a"
	// g1b (intermediate read) means that a read returned a value that its writer later overwrote in
	// the same transaction.
	g1b Anomaly = "G1b"
	// futureRead means that a transaction read a value that it wrote only later.
	futureRead Anomaly = "future-read"
	// g1c (circular information flow) is a cycle of write-write and write-read dependencies.
	g1c Anomaly = "G1c"
	// fracturedRead means that a transaction saw one write of another transaction, but missed
	// another one (Bailis et al., "Scalable atomic visibility with RAMP transactions", 2014).
	fracturedRead Anomaly = "fractured-read"
	// causalityViolation means that a transaction missed a write of a transaction from which a chain
	// of reads leads to it.
	causalityViolation Anomaly = "causality-violation"
	// lostUpdate means that two transactions read the same version of a key and both replaced it.
	lostUpdate Anomaly = "lost-update"
	// gSingle (read skew) is a cycle with exactly one anti-dependency.
	gSingle Anomaly = "G-single"
	// gNonadjacent (such as a long fork) is a cycle with several anti-dependencies, no two of which
	// are adjacent. Snapshot isolation forbids it.
	gNonadjacent Anomaly = "G-nonadjacent"
	// g2Item (such as write skew) is any other cycle with several anti-dependencies. Histories have
	// no predicate reads, so Adya's G2 and G2-item coincide.
	g2Item Anomaly = "G2-item"
)

// These suffixes are added to the name of an isolation anomaly if its dependency cycle needs
// real-time order or session order.
const (
	realtimeSuffix = "-realtime"
	processSuffix  = "-process"
)

// SessionSerializable names the strictest isolation level that does not depend on real time. It
// requires a serial order that keeps the order of each session (Daudjee and Salem, "Lazy database
// replication with ordering guarantees", ICDE 2004).
const SessionSerializable = "strong-session-serializable"

// Level is an isolation level, defined by the anomalies that it forbids.
type Level struct {
	// Name is the level's name in Elle, such as "read-committed".
	Name string
	// Aliases lists other names of the level, such as Adya's "PL-2".
	Aliases []string
	// Forbids lists the anomalies that violate the level. It omits fractured-read and
	// causality-violation if it has G-single, of which they are special cases.
	Forbids []Anomaly
	// Implies names all other levels that hold whenever this one does.
	Implies []string
}

// NeedsRealTime reports whether the level depends on the times of different sessions.
func (l Level) NeedsRealTime() bool { return slices.Contains(l.Forbids, g0+realtimeSuffix) }

// Levels returns the isolation levels. They are only partially ordered: neither serializable
// nor strong-snapshot-isolation implies the other. Each level comes after all that
// it implies, so strict-serializable is the last.
//
// As in Elle, only the levels whose names begin with "strong" or "strict" constrain the order
// within a session. In particular causal-cerone does not (Cerone, Bernardi and Gotsman, "A
// framework for transactional consistency models with atomic visibility", 2015). Histories have no
// predicate reads, so repeatable-read and serializable always get the same verdict.
func Levels() []Level {
	uncommitted := []Anomaly{garbageRead, duplicateElements, incompatibleOrder, internalInconsistency, g0}
	committed := slices.Concat(uncommitted, []Anomaly{g1a, g1b, futureRead, g1c})
	view := slices.Concat(committed, []Anomaly{lostUpdate, gSingle})
	snapshot := slices.Concat(view, []Anomaly{gNonadjacent})
	serial := slices.Concat(snapshot, []Anomaly{g2Item})
	const sessionSnapshot, strongSnapshot = "strong-session-snapshot-isolation", "strong-snapshot-isolation"
	var levels []Level
	add := func(names string, forbids []Anomaly, weaker ...string) {
		all := strings.Fields(names)
		level := Level{Name: all[0], Aliases: all[1:], Forbids: slices.Clone(forbids)}
		for _, other := range slices.Backward(levels) {
			if slices.Contains(weaker, other.Name) {
				weaker = append(weaker, other.Implies...)
				level.Implies = append(level.Implies, other.Name)
			}
		}
		levels = append(levels, level)
	}
	add("read-uncommitted PL-1", uncommitted)
	add("read-committed PL-2", committed, "read-uncommitted")
	add("read-atomic", slices.Concat(committed, []Anomaly{fracturedRead}), "read-committed")
	add("causal-cerone causal", slices.Concat(committed, []Anomaly{fracturedRead, causalityViolation}), "read-atomic")
	add("consistent-view PL-2+", view, "causal-cerone")
	add("snapshot-isolation PL-SI", snapshot, "consistent-view")
	add(sessionSnapshot, withOrderedCycles(snapshot, processSuffix), "snapshot-isolation")
	add(strongSnapshot, withOrderedCycles(snapshot, realtimeSuffix), sessionSnapshot)
	add("repeatable-read PL-2.99", serial, "snapshot-isolation")
	add("serializable PL-3 conflict-serializable", serial, "repeatable-read")
	add(SessionSerializable, withOrderedCycles(serial, processSuffix), "serializable", sessionSnapshot)
	add("strict-serializable strong-serializable PL-SS", withOrderedCycles(serial, realtimeSuffix), SessionSerializable, strongSnapshot)
	return levels
}

// cycleAnomalies returns the anomalies that are cycles and have variants with a suffix.
func cycleAnomalies() []Anomaly { return []Anomaly{g0, g1c, gSingle, gNonadjacent, g2Item} }

// withOrderedCycles returns the anomalies, followed by the variant with the given suffix of each
// cycle among them.
func withOrderedCycles(anomalies []Anomaly, suffix Anomaly) []Anomaly {
	all := slices.Clone(anomalies)
	for _, cycle := range cycleAnomalies() {
		if slices.Contains(anomalies, cycle) {
			all = append(all, cycle+suffix)
		}
	}
	return all
}

// ScenarioLevels returns the levels that scenarios can expect and that reports show: Adya's PL-1,
// PL-2, PL-2+, PL-3 and PL-SS. Each implies those before it.
func ScenarioLevels() []Level {
	names := []string{"read-uncommitted", "read-committed", "consistent-view", "serializable", "strict-serializable"}
	return slices.DeleteFunc(Levels(), func(l Level) bool { return !slices.Contains(names, l.Name) })
}

// LevelByName returns the isolation level with the given name or alias. The error suggests a name.
func LevelByName(name string) (Level, error) {
	var names []string
	for _, level := range Levels() {
		if level.Name == name || slices.Contains(level.Aliases, name) {
			return level, nil
		}
		names = append(names, level.Name)
	}
	return Level{}, fmt.Errorf("no level %q; %s", name, hint.For(name, names))
}

// writeSkew stands for G2-item without its special cases, in Options.Allow and Options.Forbid.
const writeSkew Anomaly = "write-skew"

// ParseAnomalies converts names to anomalies for Options.Allow and Options.Forbid. It ignores case,
// and also accepts Elle's "G1" for G1a, G1b and G1c, "G2" and "write-skew" for G2-item, and the
// names with "-item". The error suggests a name.
func ParseAnomalies(names []string) ([]Anomaly, error) {
	known := map[string][]Anomaly{"g1": {g1a, g1b, g1c}, string(writeSkew): {writeSkew}, "long-fork": {gNonadjacent}}
	normalize := func(name string) string { return strings.Replace(strings.ToLower(name), "-item", "", 1) }
	var spellings []string
	for _, level := range Levels() {
		for _, anomaly := range level.Forbids {
			if key := normalize(string(anomaly)); known[key] == nil {
				known[key], spellings = []Anomaly{anomaly}, append(spellings, string(anomaly))
			}
		}
	}
	var anomalies []Anomaly
	for _, name := range names {
		if known[normalize(name)] == nil {
			return nil, fmt.Errorf("no anomaly %q; %s", name, hint.For(name, spellings))
		}
		anomalies = append(anomalies, known[normalize(name)]...)
	}
	return anomalies, nil
}

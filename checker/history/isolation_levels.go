package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/internal/depgraph"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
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
// "lost-update", "G-single", "G-nonadjacent" or "G2-item", or else "OTV", "fractured-read" or
// "causality-violation". The name of a cycle ends in "-realtime" or "-process" if the cycle depends on real-time order
// or on session order. A transaction that misses a write of its own session has a "fractured-read-process".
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
	// observedTxnVanishes means that a transaction saw one write of another transaction, and
	// afterward missed another one (Bailis et al., "Highly available transactions", 2013).
	observedTxnVanishes Anomaly = "OTV"
	// fracturedRead means that a transaction saw one write of another transaction, but missed
	// another one (Bailis et al., "Scalable atomic visibility with RAMP transactions", 2014).
	fracturedRead Anomaly = "fractured-read"
	// causalityViolation means that a transaction missed a write of a transaction from which a chain
	// of reads leads to it.
	causalityViolation Anomaly = "causality-violation"
	// lostUpdate means that two transactions read the same version of a key and both replaced it, or
	// that a transaction read a key and then replaced a later version (Adya's G-cursor).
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

// StrictSerializable names the strictest isolation level.
const StrictSerializable = "strict-serializable"

// Level is an isolation level, defined by the anomalies that it forbids.
type Level struct {
	// Name is the level's name in Elle, such as "read-committed".
	Name string
	// Aliases lists other names of the level, such as Adya's "PL-2".
	Aliases []string
	// Forbids lists the anomalies that violate the level. It omits OTV if it has fractured-read, and
	// also that and causality-violation if it has G-single, because they are special cases.
	Forbids []Anomaly
	// Implies names all other levels that hold whenever this one does.
	Implies []string
	// isAdjusted is true if anomalies were allowed or forbidden by name. Such a level may allow an
	// anomaly that is more severe than one that it forbids.
	isAdjusted bool
	// allowed and forbidden list the anomalies by which an adjusted level differs from its standard one.
	allowed, forbidden []Anomaly
}

// NeedsRealTime reports whether the level depends on the times of different sessions.
func (l Level) NeedsRealTime() bool { return slices.Contains(l.Forbids, g0+realtimeSuffix) }

// Levels returns the isolation levels. They are only partially ordered: neither serializable
// nor strong-snapshot-isolation implies the other. Each level comes after all that
// it implies, so strict-serializable is the last.
//
// The levels whose names begin with "strong" or "strict" constrain the order within a session. So do read-atomic and
// causal (Biswas and Enea, "On the complexity of checking transactional consistency", 2019), unlike read-atomic-cerone
// and causal-cerone (Cerone, Bernardi and Gotsman, "A framework for transactional consistency models with atomic
// visibility", 2015). Elle's name for read-atomic-cerone is read-atomic; see ElleLevelName. Histories have no
// predicate reads, so repeatable-read and serializable always get the same verdict. So do
// consistent-view and parallel-snapshot-isolation (Cerone and Gotsman, "Analysing snapshot
// isolation", 2016).
func Levels() []Level {
	levels := slices.Clone(standardLevels)
	for i, level := range levels {
		levels[i].Aliases = slices.Clone(level.Aliases)
		levels[i].Forbids = slices.Clone(level.Forbids)
		levels[i].Implies = slices.Clone(level.Implies)
	}
	return levels
}

// standardLevels is computed only once, because every check of isolation needs it several times.
var standardLevels = defineLevels()

func defineLevels() []Level {
	uncommitted := []Anomaly{garbageRead, duplicateElements, incompatibleOrder, internalInconsistency, g0}
	committed := slices.Concat(uncommitted, []Anomaly{g1a, g1b, futureRead, g1c})
	view := slices.Concat(committed, []Anomaly{lostUpdate, gSingle})
	snapshot := slices.Concat(view, []Anomaly{gNonadjacent})
	serial := slices.Concat(snapshot, []Anomaly{g2Item})
	const sessionSnapshot, strongSnapshot = "strong-session-snapshot-isolation", "strong-snapshot-isolation"
	const sessionUncommitted, sessionCommitted = "strong-session-read-uncommitted", "strong-session-read-committed"
	atomic := append(withOrderedCycles(committed, processSuffix), fracturedRead, fracturedRead+processSuffix)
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
	add(sessionUncommitted+" strong-session-PL-1", withOrderedCycles(uncommitted, processSuffix), "read-uncommitted")
	add("strong-read-uncommitted strong-PL-1", withOrderedCycles(uncommitted, realtimeSuffix), sessionUncommitted)
	add("read-committed PL-2", committed, "read-uncommitted")
	add(sessionCommitted+" strong-session-PL-2", withOrderedCycles(committed, processSuffix), "read-committed", sessionUncommitted)
	add("strong-read-committed strong-PL-2", withOrderedCycles(committed, realtimeSuffix), sessionCommitted, "strong-read-uncommitted")
	add("cursor-stability PL-CS", slices.Concat(committed, []Anomaly{lostUpdate}), "read-committed")
	add("monotonic-atomic-view", slices.Concat(committed, []Anomaly{observedTxnVanishes}), "read-committed")
	add("read-atomic-cerone", slices.Concat(committed, []Anomaly{fracturedRead}), "monotonic-atomic-view")
	add("read-atomic", atomic, "read-atomic-cerone", sessionCommitted)
	add("causal-cerone", slices.Concat(committed, []Anomaly{fracturedRead, causalityViolation}), "read-atomic-cerone")
	add("causal", slices.Concat(atomic, []Anomaly{causalityViolation, causalityViolation + processSuffix}), "causal-cerone", "read-atomic")
	add("consistent-view PL-2+", view, "causal-cerone", "cursor-stability")
	add("parallel-snapshot-isolation", view, "consistent-view")
	add("snapshot-isolation PL-SI", snapshot, "parallel-snapshot-isolation")
	add(sessionSnapshot, withOrderedCycles(snapshot, processSuffix), "snapshot-isolation", "causal")
	add(strongSnapshot, withOrderedCycles(snapshot, realtimeSuffix), sessionSnapshot, "strong-read-committed")
	add("repeatable-read PL-2.99", serial, "snapshot-isolation")
	add("serializable PL-3 conflict-serializable", serial, "repeatable-read")
	add(SessionSerializable, withOrderedCycles(serial, processSuffix), "serializable", sessionSnapshot)
	add(StrictSerializable+" strong-serializable PL-SS", withOrderedCycles(serial, realtimeSuffix), SessionSerializable, strongSnapshot)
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

// LevelByName returns the isolation level with the given name or alias. The error suggests a name.
func LevelByName(name string) (Level, error) {
	var names []string
	for _, level := range Levels() {
		if level.Name == name || slices.Contains(level.Aliases, name) {
			return level, nil
		}
		names = append(names, level.Name)
	}
	if instead := substituteForLevel(name); instead != "" {
		return Level{}, fmt.Errorf("the level %s is not supported; %s", name, instead)
	}
	return Level{}, fmt.Errorf("no level %q; %s", name, hint.For(name, names))
}

// ElleLevelName returns the name of the level that Elle means by the given one.
func ElleLevelName(name string) string {
	if name == "read-atomic" {
		return "read-atomic-cerone"
	}
	return name
}

// substituteForLevel says what to check instead of a level that Elle knows but Levels lacks. It
// returns "" for any other name.
func substituteForLevel(name string) string {
	const nearest = "the nearest weaker level is %s, and the nearest stronger one is %s"
	switch name {
	case "prefix":
		return fmt.Sprintf(nearest, "causal-cerone", "snapshot-isolation")
	case "update-atomic":
		return fmt.Sprintf(nearest, "read-atomic-cerone", "parallel-snapshot-isolation")
	case "monotonic-view", "PL-2L":
		return fmt.Sprintf(nearest, "monotonic-atomic-view", "consistent-view")
	case "monotonic-snapshot-read", "PL-MSR":
		return fmt.Sprintf(nearest, "read-committed", "snapshot-isolation")
	case "forward-consistent-view", "PL-FCV":
		return fmt.Sprintf(nearest, "consistent-view", "snapshot-isolation")
	case "update-serializable", "PL-3U":
		return fmt.Sprintf(nearest, "consistent-view", "serializable")
	case "view-serializable", "1SR":
		return fmt.Sprintf(nearest, "read-committed", "serializable")
	case "session-serializable":
		return fmt.Sprintf(nearest, "serializable", SessionSerializable)
	}
	return ""
}

// These names in Options.Allow and Options.Forbid stand for a cycle without its special cases.
const (
	// writeSkew stands for G2-item.
	writeSkew Anomaly = "write-skew"
	// longFork stands for G-nonadjacent.
	longFork Anomaly = "long-fork"
)

// ParseAnomalies converts names to anomalies for Options.Allow and Options.Forbid. It ignores case,
// and also accepts Elle's "G1" for G1a, G1b and G1c, "G-cursor" for lost-update, "long-fork" for
// G-nonadjacent, "G2" and "write-skew" for G2-item, and the names with "-item". The error suggests a
// name.
func ParseAnomalies(names []string) ([]Anomaly, error) {
	known := map[string][]Anomaly{"g-cursor": {lostUpdate}, string(writeSkew): {writeSkew}, string(longFork): {longFork}}
	for _, suffix := range []Anomaly{"", processSuffix, realtimeSuffix} {
		known["g1"+string(suffix)] = []Anomaly{g1a, g1b, g1c + suffix}
	}
	normalize := func(name string) string { return strings.Replace(strings.ToLower(name), "-item", "", 1) }
	var spellings []string
	for _, level := range Levels() {
		for _, anomaly := range level.Forbids {
			if key := normalize(string(anomaly)); known[key] == nil {
				known[key], spellings = []Anomaly{anomaly}, append(spellings, string(anomaly))
			}
		}
	}
	spellings = append(spellings, string(longFork), string(writeSkew), "G-cursor", "G1", "G2")
	var anomalies []Anomaly
	for _, name := range names {
		if known[normalize(name)] == nil {
			return nil, fmt.Errorf("no anomaly %q; %s", name, hint.For(name, spellings))
		}
		anomalies = append(anomalies, known[normalize(name)]...)
	}
	return anomalies, nil
}

// normalizeAnomalies applies ParseAnomalies to anomalies that a caller may have spelled in any way.
func normalizeAnomalies(given []Anomaly) ([]Anomaly, error) {
	if len(given) == 0 {
		return nil, nil
	}
	return ParseAnomalies(AnomalyNames(given))
}

// AnomalyNames converts anomalies to strings.
func AnomalyNames(anomalies []Anomaly) []string {
	names := make([]string, len(anomalies))
	for i, anomaly := range anomalies {
		names[i] = string(anomaly)
	}
	return names
}

// reportedName returns the name under which a check reports the anomaly.
func (a Anomaly) reportedName() Anomaly {
	switch a {
	case writeSkew:
		return g2Item
	case longFork:
		return gNonadjacent
	}
	return a
}

// splitSuffix returns the anomaly without its suffix, and the suffix or "".
func (a Anomaly) splitSuffix() (base, suffix Anomaly) {
	for _, suffix := range []string{processSuffix, realtimeSuffix} {
		if base, isFound := strings.CutSuffix(string(a), suffix); isFound {
			return Anomaly(base), Anomaly(suffix)
		}
	}
	return a, ""
}

// withSpecialCases returns the anomaly and those that also meet its definition, but are reported
// under a name of their own. As in Elle, a cycle that needs a weaker order in time is such a case.
func (a Anomaly) withSpecialCases() []Anomaly {
	base, suffix := a.splitSuffix()
	cases := []Anomaly{base.reportedName()}
	for _, family := range [][]Anomaly{{g0, g1c}, {fracturedRead, causalityViolation}, {lostUpdate, gSingle, gNonadjacent, g2Item}} {
		if at := slices.Index(family, base); at >= 0 {
			cases = family[:at+1]
		}
	}
	switch {
	case isMissedWrite(base) && suffix != "":
		for _, special := range cases {
			cases = append(cases, special+suffix)
		}
		return append(cases, g0+suffix, g1c+suffix)
	case suffix == processSuffix:
		return withOrderedCycles(cases, processSuffix)
	case suffix == realtimeSuffix:
		return withOrderedCycles(withOrderedCycles(cases, processSuffix), realtimeSuffix)
	}
	return cases
}

// forbids reports whether the level forbids all the given anomalies.
func (l Level) forbids(anomalies ...Anomaly) bool {
	return !slices.ContainsFunc(anomalies, func(a Anomaly) bool { return !slices.Contains(l.Forbids, a) })
}

// adjust returns a level that differs from l by the given anomalies, and whose name lists the
// differences. It returns l itself if there are none.
func (l Level) adjust(allow, forbid []Anomaly) (Level, error) {
	allow, allowErr := normalizeAnomalies(allow)
	forbid, forbidErr := normalizeAnomalies(forbid)
	if err := cmp.Or(allowErr, forbidErr); err != nil {
		return Level{}, err
	}
	for i := range allow {
		allow[i] = allow[i].reportedName()
	}
	adjusted := Level{Name: l.Name, Forbids: slices.Clone(l.Forbids), isAdjusted: true}
	for _, anomaly := range allow {
		adjusted.allow(anomaly)
	}
	for _, anomaly := range forbid {
		if slices.Contains(allow, anomaly.reportedName()) {
			return Level{}, fmt.Errorf("%s is both allowed and forbidden", anomaly)
		}
		adjusted.forbid(anomaly, allow)
	}
	for _, anomaly := range allow {
		if general := adjusted.generalName(anomaly); general != "" && l.forbids(anomaly) {
			return Level{}, fmt.Errorf("%s is a special case of %s, which stays forbidden; allow both", anomaly, general)
		} else if general != "" {
			return Level{}, fmt.Errorf("%s reports %s as %s; allow that instead", l.Name, anomaly, general)
		}
	}
	if slices.ContainsFunc(adjusted.Forbids, isMissedWrite) && !adjusted.forbids(g0, g1c) {
		return Level{}, errors.New("OTV, fractured-read and causality-violation can be forbidden only together with G0 and G1c")
	}
	if adjusted.sessionClass() != depgraph.NoCycles && !adjusted.isWithinCausal() {
		return Level{}, errors.New("a level that forbids fractured-read-process must also forbid G0-process and G1c-process, and may forbid only " +
			"lost-update beyond what causal does; for more, start from strong-session-snapshot-isolation")
	}
	if adjusted.Name == l.Name {
		return l, nil
	}
	return adjusted, nil
}

// sessionClass returns the class of the missed writes that the level forbids where session order counts like a read.
func (l Level) sessionClass() depgraph.Class {
	switch {
	case l.forbids(causalityViolation + processSuffix):
		return depgraph.CausalCycles
	case l.forbids(fracturedRead + processSuffix):
		return depgraph.FracturedReads
	}
	return depgraph.NoCycles
}

// isWithinCausal reports whether a level has all cycles with session order that causal has, and beyond that at most lost-update.
func (l Level) isWithinCausal() bool {
	causal, _ := LevelByName("causal")
	isBeyond := func(a Anomaly) bool { return a != lostUpdate && a != observedTxnVanishes && !causal.forbids(a) }
	return l.forbids(g0+processSuffix, g1c+processSuffix) && !slices.ContainsFunc(l.Forbids, isBeyond)
}

// allow removes an anomaly from those that the level forbids.
func (l *Level) allow(anomaly Anomaly) {
	if at := slices.Index(l.Forbids, anomaly); at >= 0 {
		l.Name, l.Forbids = l.Name+" -"+string(anomaly), slices.Delete(l.Forbids, at, at+1)
		l.allowed = append(l.allowed, anomaly)
	}
}

// forbid adds an anomaly and its special cases, except the allowed ones, to those that the level forbids.
func (l *Level) forbid(anomaly Anomaly, allowed []Anomaly) {
	before := len(l.Forbids)
	for _, special := range anomaly.withSpecialCases() {
		if !l.forbids(special) && !slices.Contains(allowed, special) {
			l.Forbids = append(l.Forbids, special)
		}
	}
	if len(l.Forbids) > before {
		l.Name, l.forbidden = l.Name+" +"+string(anomaly), append(l.forbidden, anomaly)
	}
}

// standardName returns the name of the level without the changes that adjust made.
func (l Level) standardName() string {
	name, _, _ := strings.Cut(l.Name, " ")
	return name
}

// title returns the name of the level for people, such as "serializable, allowing G2-item".
func (l Level) title() i18n.Message {
	if !l.isAdjusted {
		return i18n.Plain(l.Name)
	}
	return i18n.New("history.level.adjusted", "Level", l.standardName(),
		"Allowed", i18n.And(AnomalyNames(l.allowed)...), "Forbidden", i18n.And(AnomalyNames(l.forbidden)...))
}

// explainAllowed says which violations the adjusted level l tolerates, given that it holds. For each
// anomaly it names the weakest violated level that l's standard level implies.
func (l Level) explainAllowed(results []LevelResult) i18n.Message {
	standard, _ := LevelByName(l.standardName())
	var sentences []i18n.Message
	isExplained := map[Anomaly]bool{}
	for _, r := range results {
		isImplied := r.Level == standard.Name || slices.Contains(standard.Implies, r.Level)
		if !isImplied || r.Status != verdict.Violated || isExplained[r.Anomaly] {
			continue
		}
		isExplained[r.Anomaly] = true
		switch general := standard.generalName(r.Anomaly); {
		case slices.Contains(l.allowed, r.Anomaly):
			sentences = append(sentences, i18n.New("history.allowed.by-name", "Level", r.Level, "Anomaly", r.Anomaly))
		case slices.Contains(l.allowed, general) && !l.forbids(r.Anomaly):
			sentences = append(sentences, i18n.New("history.allowed.as-special-case",
				"Level", r.Level, "Anomaly", r.Anomaly, "Requested", standard.Name, "General", general))
		default:
			sentences = append(sentences, i18n.New("history.allowed.in-some-order", "Level", r.Level, "Anomaly", r.Anomaly))
		}
	}
	return i18n.Sentences(sentences...)
}

// generalName returns the forbidden anomaly under whose name the level reports every instance of the
// given one, or "" if there is none. Allowing the given anomaly would then have no effect.
func (l Level) generalName(anomaly Anomaly) Anomaly {
	var general []Anomaly
	if base, suffix := anomaly.splitSuffix(); suffix == processSuffix && isMissedWrite(base) {
		general = slices.DeleteFunc([]Anomaly{causalityViolation + suffix, gSingle + suffix, gSingle + realtimeSuffix}, func(a Anomaly) bool { return a == anomaly })
	} else if suffix == processSuffix {
		general = []Anomaly{base + realtimeSuffix}
	} else if isMissedWrite(anomaly) {
		general = []Anomaly{observedTxnVanishes, fracturedRead, causalityViolation, gSingle}
		general = append(general[slices.Index(general, anomaly)+1:], causalityViolation+processSuffix)
		if anomaly != causalityViolation {
			general = append(general, fracturedRead+processSuffix)
		}
	}
	if at := slices.IndexFunc(general, func(a Anomaly) bool { return l.forbids(a) }); at >= 0 {
		return general[at]
	}
	return ""
}

// isMissedWrite reports whether an anomaly is one of the special cases of G-single in which only
// reads lead from the missed write to the transaction that missed it.
func isMissedWrite(a Anomaly) bool {
	return a == observedTxnVanishes || a == fracturedRead || a == causalityViolation
}

// classOf returns the least class of cycles that includes an anomaly, and the order in time that the
// anomaly needs. The class is NoCycles if the anomaly is not a cycle.
func classOf(anomaly Anomaly) (depgraph.Class, depgraph.Kind) {
	var order depgraph.Kind
	base, suffix := anomaly.splitSuffix()
	switch suffix {
	case realtimeSuffix:
		order = depgraph.Realtime
	case processSuffix:
		order = depgraph.Process
	}
	switch base {
	case g0:
		return depgraph.WriteCycles, order
	case g1c:
		return depgraph.FlowCycles, order
	case observedTxnVanishes:
		return depgraph.VanishedTxns, order
	case fracturedRead:
		return depgraph.FracturedReads, order
	case causalityViolation:
		return depgraph.CausalCycles, order
	case lostUpdate, gSingle:
		return depgraph.SingleCycles, order
	case gNonadjacent:
		return depgraph.NonadjacentCycles, order
	case g2Item:
		return depgraph.AllCycles, order
	}
	return depgraph.NoCycles, 0
}

// weakerRule returns a rule that can be checked quickly, and forbids as many of the level's cycles as
// possible but no others. For the levels in Levels, it forbids all of them.
func (l Level) weakerRule() depgraph.Rule {
	var rule depgraph.Rule
	var covered []Anomaly
	for _, anomaly := range cycleAnomalies() {
		allowsSpecialCase := anomaly == gSingle && !l.forbids(lostUpdate)
		if !l.forbids(anomaly) || allowsSpecialCase && slices.ContainsFunc(l.Forbids, isMissedWrite) {
			break
		}
		rule.Class, _ = classOf(anomaly)
		covered = append(covered, anomaly)
		if allowsSpecialCase {
			rule.ExemptsUpdaters = true
			break
		}
	}
	for _, anomaly := range l.Forbids {
		if class, _ := classOf(anomaly); isMissedWrite(anomaly) {
			rule.Class = max(rule.Class, class)
		}
	}
	rule.SessionClass = l.sessionClass()
	rule.ForbidsLostUpdates = l.forbids(g0, g1c, lostUpdate) && rule.Class < depgraph.SingleCycles
	switch {
	case rule.Class == depgraph.NoCycles:
	case l.forbids(withOrderedCycles(covered, realtimeSuffix)...):
		rule.Order = depgraph.Realtime
	case l.forbids(withOrderedCycles(covered, processSuffix)...):
		rule.Order = depgraph.Process
	}
	return rule
}

// strongerRule returns a rule that can be checked quickly, and forbids all of the level's cycles and
// as few others as possible.
func (l Level) strongerRule() depgraph.Rule {
	rule := l.weakerRule()
	rule.ExemptsUpdaters = false
	for _, anomaly := range l.Forbids {
		if class, order := classOf(anomaly); anomaly != lostUpdate || !rule.ForbidsLostUpdates {
			rule.Class, rule.Order = max(rule.Class, class), max(rule.Order, order)
		}
	}
	return rule
}

// exactRule returns the rule that forbids exactly the level's cycles, but is slow to check.
func (l Level) exactRule() depgraph.Rule {
	rule := l.weakerRule()
	rule.Class = min(rule.Class, depgraph.SingleCycles)
	for _, anomaly := range l.Forbids {
		_, order := classOf(anomaly)
		rule.SelectedOrder |= order
	}
	rule.Selects = func(cycle []depgraph.Dependency) bool { return l.forbids(classifyCycle(cycle, kindsOf(cycle))) }
	return rule
}

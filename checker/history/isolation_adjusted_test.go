package history

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// This file compares levels that were changed by single anomalies with a brute-force search, which
// names every simple cycle of every order of the versions.

// serializationGraph is Adya's direct serialization graph for one order of the versions.
type serializationGraph struct {
	*isolationOracle
	// ww, wr and rw hold the keys that cause each kind of dependency between two transactions.
	ww, wr, rw map[[2]int][]string
	// saw holds the pairs in which the second transaction read a value of the first, and missed those
	// in which the second read a version of a key before the first one's.
	saw, missed map[[2]int]bool
	// found holds the anomalies of this order.
	found map[Anomaly]bool
}

// anomaliesOf returns the cycles of one order of the versions by their names.
func (o *isolationOracle) anomaliesOf(orders map[string][]writeRef) map[Anomaly]bool {
	g := serializationGraph{
		o, map[[2]int][]string{}, map[[2]int][]string{}, map[[2]int][]string{}, map[[2]int]bool{}, map[[2]int]bool{}, map[Anomaly]bool{},
	}
	for key, order := range orders {
		for at := 1; at < len(order); at++ {
			ends := [2]int{order[at-1].txn, order[at].txn}
			g.ww[ends] = append(g.ww[ends], key)
		}
		g.addReads(key, order)
	}
	for first := range o.txns {
		g.nameCycles([]int{first}, nil)
	}
	g.findMissedWrites(fracturedRead)
	for via := range o.txns {
		for from := range o.txns {
			for to := range o.txns {
				g.saw[[2]int{from, to}] = g.saw[[2]int{from, to}] || g.saw[[2]int{from, via}] && g.saw[[2]int{via, to}]
			}
		}
	}
	g.findMissedWrites(causalityViolation)
	return g.found
}

// addReads adds the dependencies that the reads of a key cause. It also finds what Elle calls a lost
// update: two transactions read the same version, and both wrote the key.
func (g *serializationGraph) addReads(key string, order []writeRef) {
	updaters := map[int]int{}
	for reader := range g.txns {
		for _, step := range g.txns[reader].MicroOps {
			if !step.Read || step.Key != key || g.txns[reader].Outcome != OK {
				continue
			}
			last := writeRef{-1, -1}
			for _, text := range step.Out {
				last, _ = g.writeOf(key, text)
				g.saw[[2]int{last.txn, reader}] = true
			}
			if last.txn == reader {
				continue
			}
			next := slices.Index(order, last) + 1
			g.wr[[2]int{last.txn, reader}] = append(g.wr[[2]int{last.txn, reader}], key)
			for i, later := range order[next:] {
				if g.missed[[2]int{later.txn, reader}] = true; i == 0 {
					g.rw[[2]int{reader, later.txn}] = append(g.rw[[2]int{reader, later.txn}], key)
				}
			}
			if other, isTaken := updaters[next]; g.writesKey(reader, key) {
				g.found[lostUpdate], updaters[next] = g.found[lostUpdate] || isTaken && other != reader, reader
			}
		}
	}
}

// findMissedWrites records the anomaly if a transaction missed a write of one that it saw.
func (g *serializationGraph) findMissedWrites(anomaly Anomaly) {
	for ends := range g.missed {
		g.found[anomaly] = g.found[anomaly] || ends[0] != ends[1] && g.saw[ends]
	}
}

// kindsBetween returns the kinds of dependency that count between two transactions.
func (g *serializationGraph) kindsBetween(from, to int) (kinds []string) {
	ends, a, b := [2]int{from, to}, &g.txns[from], &g.txns[to]
	switch {
	case from == to || !g.committed[from] || !g.committed[to]:
		return nil
	case g.ww[ends] != nil:
		return []string{"ww"}
	case g.wr[ends] != nil:
		kinds = []string{"wr"}
	case g.rw[ends] != nil:
		kinds = []string{"rw"}
	}
	if a.Outcome == OK && a.Return < b.Invoke {
		if kinds = append(kinds, "realtime"); a.Session == b.Session {
			kinds = append(kinds, "process")
		}
	}
	return kinds
}

// nameCycles names all simple cycles that continue a path, which starts at its least transaction.
func (g *serializationGraph) nameCycles(path []int, kinds []string) {
	for to := path[0]; to < len(g.txns); to++ {
		for _, kind := range g.kindsBetween(path[len(path)-1], to) {
			if longer := append(slices.Clip(kinds), kind); to == path[0] {
				g.found[g.nameCycle(path, longer)] = true
			} else if !slices.Contains(path, to) {
				g.nameCycles(append(slices.Clip(path), to), longer)
			}
		}
	}
}

// nameCycle returns the name of the cycle in which kinds[i] leads from txns[i] to the next transaction.
// It returns "" if the cycle is not G0 and uses the order in time where a wr says the same.
func (g *serializationGraph) nameCycle(txns []int, kinds []string) Anomaly {
	text, name := strings.Join(kinds, " "), g0
	switch antiDependencies := strings.Count(text, "rw"); {
	case strings.Contains(text+" "+kinds[0], "rw rw"):
		name = g2Item
	case antiDependencies > 1:
		name = gNonadjacent
	case antiDependencies == 1:
		name = gSingle
	case slices.Contains(kinds, "wr"):
		name = g1c
	}
	isOnKey := func(key string) bool {
		for i, kind := range kinds {
			ends := [2]int{txns[i], txns[(i+1)%len(txns)]}
			if !(kind == "ww" && slices.Contains(g.ww[ends], key) || kind == "rw" && slices.Contains(g.rw[ends], key)) {
				return false
			}
		}
		return true
	}
	for i, kind := range kinds {
		isTime := kind == "realtime" || kind == "process"
		if isTime && name != g0 && g.wr[[2]int{txns[i], txns[(i+1)%len(txns)]}] != nil {
			return ""
		}
	}
	switch {
	case slices.Contains(kinds, "realtime"):
		return name + realtimeSuffix
	case slices.Contains(kinds, "process"):
		return name + processSuffix
	case name == gSingle && slices.ContainsFunc(g.keys(), isOnKey):
		return lostUpdate
	}
	return name
}

// avoids reports whether some order of the versions has none of the anomalies. As in Elle, a
// transaction with an unknown outcome counts only if a read returned one of its writes. isDecided is
// false if a read is wrong by itself, or if there are too many orders.
func (o *isolationOracle) avoids(anomalies []Anomaly) (isValid, isDecided bool) {
	o.committed = make([]bool, len(o.txns))
	for i := range o.txns {
		o.committed[i] = o.committed[i] || o.txns[i].Outcome == OK
		for _, step := range o.txns[i].MicroOps {
			for _, text := range step.Out {
				if w, isWritten := o.writeOf(step.Key, text); isWritten && o.txns[w.txn].Outcome == Info {
					o.committed[w.txn] = true
				}
			}
		}
	}
	if !o.readsArePossible("read-committed") {
		return false, false
	}
	const ordersMax = 300
	tried := 0
	isValid = o.tryVersionOrders(o.keys(), map[string][]writeRef{}, func(orders map[string][]writeRef) bool {
		found := o.anomaliesOf(orders)
		tried++
		return tried > ordersMax || !slices.ContainsFunc(anomalies, func(a Anomaly) bool { return found[a] })
	})
	return isValid, tried <= ordersMax
}

// drawAdjustment returns options that change a level by a few cycles, and the level that results.
func drawAdjustment(random *rand.Rand) (Options, Level) {
	levels := slices.DeleteFunc(Levels(), func(l Level) bool { return !l.forbids(g1a) || l.forbids(observedTxnVanishes) || l.sessionClass() != 0 })
	names := withOrderedCycles(withOrderedCycles(append(cycleAnomalies(), lostUpdate, writeSkew, longFork, fracturedRead), processSuffix), realtimeSuffix)
	for {
		level := levels[random.IntN(len(levels))]
		options := Options{Level: level.Name, Clock: LineNumbers}
		for range 1 + random.IntN(4) {
			if name := names[random.IntN(len(names))]; level.forbids(name.reportedName()) {
				options.Allow = append(options.Allow, name)
			} else {
				options.Forbid = append(options.Forbid, name)
			}
		}
		if adjusted, err := level.adjust(options.Allow, options.Forbid); err == nil && adjusted.isAdjusted {
			return options, adjusted
		}
	}
}

func TestAdjustedLevelsAgainstAllCycles(t *testing.T) {
	counts := map[verdict.Status]int{}
	for seed := range effort.Of(400, 1000, 20_000) {
		random := rand.New(rand.NewPCG(uint64(seed), 2))
		model := []Model{ListAppend(), RWRegister()}[seed%2]
		oracle := &isolationOracle{lists: model.Name == "append"}
		if oracle.txns = drawn(random, oracle.lists); seed%4 >= 2 {
			oracle.txns = drawReplicated(random, oracle.lists)
		}
		options, level := drawAdjustment(random)
		isValid, isDecided := oracle.avoids(level.Forbids)
		if !isDecided {
			continue
		}
		result := checkWith(t, oracle.txns, model, options)
		got := result.Levels[len(result.Levels)-1]
		counts[got.Status]++
		if got.Status == verdict.Unknown && got.Explanation.Has("history.unknown.allowed-G0") && !level.forbids(g0) {
			continue
		}
		if got.Status == verdict.Unknown || isValid != (got.Status == verdict.Holds) || !isValid && !level.forbids(got.Anomaly) {
			t.Fatalf("seed %d: %s is %s (%s), but by definition valid is %v: %s\n%s",
				seed, got.Level, got.Status, got.Anomaly, isValid, render.English(got.Explanation), formatTxns(oracle.txns))
		}
	}
	if t.Log(counts); min(counts[verdict.Holds], counts[verdict.Violated]) < 30 || counts[verdict.Unknown]*50 > counts[verdict.Holds] {
		t.Errorf("the verdicts %v are too uneven to mean anything", counts)
	}
}

// TestAdjustedLevelsOfLargeHistories checks that the usual adjustments are decided for long histories.
func TestAdjustedLevelsOfLargeHistories(t *testing.T) {
	const strict, snapshot, committed = "strict-serializable", "strong-snapshot-isolation", "read-committed"
	for _, model := range []Model{ListAppend(), RWRegister()} {
		histories := map[string]History{}
		for _, level := range []string{strict, snapshot, committed} {
			store := simulatedStore{model: model, level: level, clients: 10, keys: 5, writesPerKey: 32}
			histories[level] = store.generate(effort.Of(1000, 1000, 100_000), rand.New(rand.NewPCG(1, 1)))
		}
		for _, test := range []struct {
			store, level, allow, forbid string
			want                        verdict.Status
		}{
			{strict, "serializable", "G-single", "", verdict.Holds},
			{snapshot, "serializable", "G2-item", "", verdict.Holds},
			{snapshot, "serializable", "G-single", "", verdict.Violated},
			{snapshot, strict, "G-single", "", verdict.Violated},
			{snapshot, committed, "", "write-skew", verdict.Violated},
			{snapshot, "read-atomic-cerone", "", "lost-update", verdict.Holds},
			{committed, "snapshot-isolation", "lost-update", "", verdict.Violated},
			{committed, "serializable", "G-single lost-update", "", verdict.Violated},
			{committed, committed, "", "G1c-realtime", verdict.Holds},
		} {
			// Without real time, blind writes to registers leave too many orders in which to look for
			// an allowed G-single in place of each G2-item.
			if isHard := strings.Contains(test.allow, "G-single") || test.forbid == "write-skew"; isHard &&
				model.Name == "rw-register" && test.want == verdict.Violated && test.level != strict {
				continue
			}
			t.Run(model.Name+"/"+test.store+"/"+test.level+"/"+test.allow+test.forbid, func(t *testing.T) {
				allow, _ := ParseAnomalies(strings.Fields(test.allow))
				forbid, _ := ParseAnomalies(strings.Fields(test.forbid))
				level, _ := LevelByName(test.level)
				level, _ = level.adjust(allow, forbid)
				checker := newIsolationChecker(t.Context(), histories[test.store], model, Options{})
				if err := checker.indexWrites(); err != nil {
					t.Fatal(err)
				}
				checker.indexReads()
				if got := checker.checkLevel(level, checker.budget); got.Status != test.want {
					t.Errorf("%s, want %s: %s", got.Status, test.want, render.English(got.Explanation))
				}
			})
		}
	}
}

// TestSearchForCyclesStopsAtTheLimit checks a history with one anti-dependency and a huge number of
// cycles through it, all of which are allowed.
func TestSearchForCyclesStopsAtTheLimit(t *testing.T) {
	const n = 60
	history := History{txn(1, 1, writes("1", "1"))}
	for id := 2; id <= n; id++ {
		history = append(history, txn(id, 1, writes(strconv.Itoa(id), "1"), reads(strconv.Itoa(id-1), "1"), reads(strconv.Itoa(max(id-2, 1)), "1")))
	}
	history[n-1].MicroOps = append(history[n-1].MicroOps, reads("1"))
	result := checkWith(t, history, ListAppend(), Options{Level: "serializable", Allow: []Anomaly{gSingle}, MaxSteps: 10_000})
	if result.Status != verdict.Unknown || !result.Explanation.Has("history.unknown.allowed-cycles") {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
}

// TestRefusedLevels checks that what cannot be obeyed is refused, with a hint.
func TestRefusedLevels(t *testing.T) {
	for hint, options := range map[string]Options{
		"weaker level is causal-cerone, and the nearest stronger one is snapshot-isolation": {Level: "prefix"},

		"beyond what causal does":      {Level: "causal", Forbid: []Anomaly{gSingle}},
		"as G-single-realtime":         {Allow: []Anomaly{"G-single-process"}},
		"as fractured-read":            {Level: "read-atomic", Allow: []Anomaly{"otv"}},
		"case of causality-violation":  {Level: "causal", Allow: []Anomaly{fracturedRead}},
		"both allowed and forbidden":   {Allow: []Anomaly{writeSkew}, Forbid: []Anomaly{g2Item}},
		"only together with G0 and G1": {Level: "read-atomic-cerone", Allow: []Anomaly{g1c}},
	} {
		if _, err := Check(context.Background(), nil, ListAppend(), options); err == nil || !strings.Contains(err.Error(), hint) {
			t.Errorf("%+v: %v, want %q", options, err, hint)
		}
	}
}

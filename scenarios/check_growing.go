package scenarios

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// DefaultGrowingStates is the limit on the states of each search of CheckGrowing, unless the options set another.
const DefaultGrowingStates = 1_000_000

// DefaultWalks returns the options of the random walks that follow a search of `check` that has reached its limit.
func DefaultWalks() explore.WalkOptions {
	return explore.WalkOptions{Walks: 1000, MaxSteps: 200, Depth: 3}
}

// GrowingWalks returns DefaultWalks for CheckGrowing with the given limit on states, which may be 0. They are fewer, so
// that many bounds get their turn.
func GrowingWalks(maxStates uint64) explore.WalkOptions {
	const statesPerWalk = 10_000
	o := DefaultWalks()
	o.Walks = int(min(uint64(o.Walks), 1+cmp.Or(maxStates, DefaultGrowingStates)/statesPerWalk))
	return o
}

// growingBound is a setting of the model checker that CheckGrowing raises.
type growingBound struct {
	name    string
	highest int
	// fault is what the protocol must tolerate, or "".
	fault sim.FaultClass
	// links is the only kind of link to which the bound applies, or "".
	links protocols.LinkKind
	// isRare is true if most drawn bounds leave it out, so that walks meet few kinds of fault at a time.
	isRare bool
}

// growingBounds lists the bounds in the order in which they get their turns. Lost datagrams need none of
// their own, because a search and a walk may leave any datagram in flight.
var growingBounds = []growingBound{
	{name: "timers", highest: 4},
	{name: "crashes", highest: 2, fault: sim.FaultCrash, isRare: true},
	{name: "clients", highest: 3},
	{name: "operations", highest: 3},
	{name: "changes", highest: 2, fault: sim.FaultMembership, isRare: true},
	{name: "idle", highest: 4},
	{name: "breaks", highest: 1, fault: sim.FaultLinks, links: protocols.Stream, isRare: true},
	{name: "cuts", highest: 1, fault: sim.FaultPartition, isRare: true},
	{name: "duplicates", highest: 1, fault: sim.FaultLinks, links: protocols.Datagram, isRare: true},
}

// drawnChoices lists the settings that CheckGrowing varies although they are no bounds.
var drawnChoices = []string{"start", "asks", "keys"}

// Growth says what CheckGrowing has covered. Bounds are written as they differ from the smallest, as in "timers=2 crashes=1".
type Growth struct {
	// Complete lists the bounds of the complete searches, except those that a later one has raised.
	Complete []string `json:"complete"`
	// Undecided lists the bounds of the searches that reached their limit, or in which a goal was out of reach.
	Undecided []string `json:"undecided"`
	// Walks is the number of random walks.
	Walks int `json:"walks"`
	// States is the cost of the whole check: the distinct states of each search, and the states that the walks visited.
	States uint64 `json:"states"`
}

// Describe says in words what was covered.
func (g *Growth) Describe() i18n.Message {
	list := func(bounds []string) i18n.Message {
		return i18n.First(i18n.Clauses(bounds...), i18n.New("command.none"))
	}
	return i18n.New("command.check.grown", "Complete", list(g.Complete), "Undecided", list(g.Undecided), "Walks", g.Walks)
}

// CheckGrowing is CheckModel for the model of a protocol that declares no bounds. It first raises each bound alone, so that none
// can use up the effort before another has had its turn. It then takes random walks within bounds that are too wide for a search.
// Last, it raises the bounds together, in turn, for as long as a search stays within its limit on states.
//
// It returns the first result with a violation, or else that of the last complete search, with the field Growth set. The result
// is unknown if the limit leaves no room for a second request, or for a crash that the protocol must tolerate,
// and if the protocol relies on how long its timers last.
func (l *Lab) CheckGrowing(ctx context.Context, definition *explore.Definition, options CheckOptions) (*CheckResult, error) {
	options.Search.MaxStates = cmp.Or(options.Search.MaxStates, DefaultGrowingStates)
	protocol, err := l.Catalog.Lookup(definition.Name)
	if err != nil {
		return nil, err
	}
	g := grower{lab: l, definition: definition, options: options}
	if g.findSmallest(ctx, protocol); !g.isOver {
		bounds := boundsToRaise(protocol, g.smallest)
		fitting := slices.DeleteFunc(slices.Clone(bounds), func(b growingBound) bool { return !g.raise(ctx, g.smallest, b) })
		g.searchCombinations(ctx, bounds)
		g.walk(ctx, bounds)
		g.raiseTogether(ctx, fitting)
	}
	if g.result == nil {
		return nil, g.err
	}
	if g.result.Growth = &g.Growth; !g.isOver {
		g.result.OmittedFaults = append(g.result.OmittedFaults, g.describeOmissions(protocol)...)
	}
	return g.result, g.err
}

// describeOmissions names what was not searched, and is too basic for the verdict to hold without it.
func (g *Growth) describeOmissions(protocol protocols.Protocol) (omissions []i18n.Message) {
	if trustsTimers(protocol) {
		omissions = append(omissions, i18n.New("command.check.timers-trusted"))
	}
	if slices.Contains(g.Undecided, "crashes=1") {
		omissions = append(omissions, i18n.New("command.check.crashes-too-large"))
	}
	if slices.Contains(g.Undecided, "operations=2") && slices.Contains(g.Undecided, "clients=2") {
		omissions = append(omissions, i18n.New("command.check.reads-too-large"))
	}
	return omissions
}

// boundsToRaise returns the growingBounds that apply to a protocol whose model has the given settings.
func boundsToRaise(protocol protocols.Protocol, settings explore.Values) []growingBound {
	can := protocol.DefaultCapabilities()
	return slices.DeleteFunc(slices.Clone(growingBounds), func(b growingBound) bool {
		applies := settings[b.name] != "" && cmp.Or(b.links, protocol.Links) == protocol.Links
		isTolerated := b.fault == "" || can.Tolerates(string(b.fault))
		return !applies || !isTolerated || b.name == "timers" && !toleratesEarlyTimers(protocol) || b.name == "idle" && trustsTimers(protocol)
	})
}

// toleratesEarlyTimers reports whether a timer may fire while messages are in flight, as the bound "timers" lets it.
func toleratesEarlyTimers(protocol protocols.Protocol) bool {
	can := protocol.DefaultCapabilities()
	return !trustsTimers(protocol) && (can.Tolerates(string(sim.FaultPartition)) || can.Tolerates(string(sim.FaultHold)))
}

// trustsTimers reports whether a protocol relies on how long its timers last, which a search ignores.
func trustsTimers(protocol protocols.Protocol) bool {
	return runner.DefaultGuarantees(protocol).NeedsClocks
}

// grower holds the state of CheckGrowing.
type grower struct {
	Growth
	lab        *Lab
	definition *explore.Definition
	options    CheckOptions
	// smallest holds the settings from which all others grow.
	smallest explore.Values
	// result is that of the last complete search, or of the search that has ended the check.
	result *CheckResult
	gaps   nodes.CommonGaps
	err    error
	isOver bool
}

// search runs one search, and counts its cost. It returns nil if the check is over, because of a counterexample or an error.
func (g *grower) search(ctx context.Context, settings explore.Values, options CheckOptions) *CheckResult {
	if g.isOver {
		return nil
	}
	options.Settings = maps.Clone(settings)
	if options.Settings["contacts"] = "all"; g.smallest == nil {
		options.Settings["contacts"] = "own" // findSmallest looks for a node that serves.
	}
	result, err := g.lab.CheckModel(ctx, g.definition, options)
	if result != nil {
		g.Walks += result.Search.Walks
		g.States += result.Search.Distinct + result.Search.WalkStates
	}
	if err != nil || result.Counterexample() != nil {
		g.result, g.err, g.isOver = result, err, true
		return nil
	}
	return result
}

// findSmallest finds the smallest bounds within which a request is answered, and a node that answers it. A protocol that
// does not report its leader needs timers for that. If there are no such bounds, the check ends undecided.
func (g *grower) findSmallest(ctx context.Context, protocol protocols.Protocol) {
	for timers := 0; timers == 0 || timers <= maxTimersToServe && toleratesEarlyTimers(protocol); timers++ {
		for node := 1; node == 1 || node <= g.result.Settings.Int("nodes"); node++ {
			result := g.search(ctx, explore.Values{"crashes": "0", "timers": strconv.Itoa(timers), "first": strconv.Itoa(node)}, g.options)
			if result == nil {
				return
			}
			if g.result = result; result.Status() != verdict.Violated {
				g.smallest = result.Settings
				return
			}
		}
	}
	for i, f := range g.result.Search.Findings {
		if f.Verdict == verdict.Unreachable { // Wider bounds may reach it.
			g.result.Search.Findings[i].Verdict, g.result.Properties[i].Status = verdict.Unknown, verdict.Unknown
		}
	}
	g.result.OmittedFaults, g.isOver = []i18n.Message{i18n.New("command.check.never-answered")}, true
}

// maxTimersToServe is how many timers may have to fire before a protocol answers a request.
const maxTimersToServe = 4

// raise searches with one bound higher by one than in settings, and reports whether the properties hold there.
func (g *grower) raise(ctx context.Context, settings explore.Values, bound growingBound) bool {
	if settings.Int(bound.name) >= bound.highest {
		return false
	}
	raised := maps.Clone(settings)
	raised[bound.name] = strconv.Itoa(settings.Int(bound.name) + 1)
	return g.searchBeyond(ctx, settings, raised)
}

// combinations lists the searches for what no bound shows alone.
var combinations = []string{
	"crashes=1 operations=2",        // A write is missing from a read after a crash.
	"start=rest timers=2 crashes=1", // A voter restarts between two candidates of the first election.
	"clients=2 asks=swaps",          // Two compare-and-sets both succeed.
	"operations=2 keys=one",         // A sharded protocol treats single commands worse than transactions.
}

// searchCombinations searches each of the combinations that applies to the protocol, and differs from the smallest bounds in every setting.
func (g *grower) searchCombinations(ctx context.Context, bounds []growingBound) {
	for _, combination := range combinations {
		settings, applies := maps.Clone(g.smallest), true
		for name, value := range protocols.ParseSettings(combination) {
			isNamed := func(b growingBound) bool { return b.name == name }
			mayChange := slices.Contains(drawnChoices, name) && settings[name] != "" || slices.ContainsFunc(bounds, isNamed)
			applies, settings[name] = applies && mayChange && settings[name] != value, value
		}
		if applies {
			g.searchBeyond(ctx, g.smallest, settings)
		}
	}
}

// searchBeyond searches within bounds that have been raised from settings, and reports whether the properties hold there.
func (g *grower) searchBeyond(ctx context.Context, settings, raised explore.Values) bool {
	result := g.search(ctx, raised, g.options)
	if result == nil {
		return false
	}
	if result.Status() != verdict.Holds {
		g.Undecided = append(g.Undecided, g.describe(raised))
		return false
	}
	g.Complete = slices.DeleteFunc(g.Complete, func(known string) bool { return known == g.describe(settings) || known == g.describe(raised) })
	g.Complete = append(g.Complete, g.describe(raised))
	g.adopt(result)
	return true
}

// adopt makes a complete search the result. What an earlier one has exercised or explored stays so.
func (g *grower) adopt(result *CheckResult) {
	for i := range result.Properties {
		if p := &result.Properties[i]; p.Status == verdict.Vacuous {
			if at := slices.IndexFunc(g.result.Properties, func(q PropertyResult) bool { return q.Property == p.Property }); at >= 0 && g.result.Properties[at].Status == verdict.Holds {
				*p = g.result.Properties[at]
			}
		}
	}
	if cluster, ok := result.Model.(*nodes.Model); ok {
		g.gaps.Add(cluster, result.Search)
		result.Unexplored = g.gaps.List()
	}
	g.result = result
}

// describe returns the bounds and choices in which settings differs from the smallest.
func (g *grower) describe(settings explore.Values) string {
	var pairs []string
	for _, b := range growingBounds {
		if settings[b.name] != g.smallest[b.name] {
			pairs = append(pairs, b.name+"="+settings[b.name])
		}
	}
	for _, name := range drawnChoices {
		if settings[name] != g.smallest[name] {
			pairs = append(pairs, name+"="+settings[name])
		}
	}
	return strings.Join(pairs, " ")
}

// raiseTogether raises the bounds in turn. One that makes the search too large is taken back, and gets no further turn.
func (g *grower) raiseTogether(ctx context.Context, turns []growingBound) {
	for settings := g.smallest; len(turns) > 0; turns = turns[1:] {
		if g.raise(ctx, settings, turns[0]) {
			settings, turns = g.result.Settings, append(turns, turns[0])
		}
	}
}

// maxDraws limits how often bounds are drawn, in case the walks are very short.
const maxDraws = 200

// walk draws bounds and a workload, as in swarm testing, and takes random walks within them. It repeats that
// until it has visited half as many states as one search may, since a state of a walk costs far more.
func (g *grower) walk(ctx context.Context, bounds []growingBound) {
	options, random := g.options, rand.NewPCG(g.options.Search.Seed, 0)
	draw := func(n int) int { return int(network.Below(random, uint64(n))) }
	options.Walk.Scheduler = explore.Mixed
	end := g.States + g.options.Search.MaxStates/2
	for i := 0; i < maxDraws && g.States < end && options.Walk.Walks > 0; i++ {
		settings := maps.Clone(g.smallest)
		for _, b := range bounds {
			if lowest := settings.Int(b.name); lowest < b.highest && (!b.isRare || draw(4) == 0) {
				settings[b.name] = strconv.Itoa(b.highest - draw(b.highest-lowest))
			}
		}
		if draw(4) == 0 {
			settings["start"] = "rest" // No search has seen the first election.
		}
		if settings.Int("crashes") > 0 {
			settings["disks"] = "any" // Otherwise no crash comes between a message and the fsync that it should have awaited.
		}
		if settings["asks"] != "" { // A service has its own requests.
			settings["asks"] = []string{"turns", "parts", "swaps"}[draw(3)]
		}
		if settings["keys"] != "" && draw(4) == 0 {
			settings["keys"] = "one"
		}
		g.search(ctx, settings, options)
	}
}

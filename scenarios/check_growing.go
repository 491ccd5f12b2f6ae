package scenarios

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// DefaultGrowingStates is the number of states beyond which CheckGrowing takes a raised bound back, unless the options set another.
const DefaultGrowingStates = 1_000_000

// growingBound is a setting of the model checker that CheckGrowing raises.
type growingBound struct {
	name    string
	highest int
	// fault is what the protocol must tolerate, or "".
	fault sim.FaultClass
}

// growingBounds lists the bounds in the order in which they get their turns.
var growingBounds = []growingBound{
	{name: "operations", highest: 3},
	{name: "timers", highest: 4},
	{name: "crashes", highest: 2, fault: sim.FaultCrash},
	{name: "clients", highest: 2},
	{name: "cuts", highest: 1, fault: sim.FaultPartition},
	{name: "duplicates", highest: 1, fault: sim.FaultLinks},
}

// CheckGrowing is CheckModel for the model of a protocol that declares no bounds. It raises one bound after another by one,
// for as long as the search stays within its limit on states. It returns the first result with a violation, or else that of the
// largest complete search. tooLarge lists the steps that were taken back, such as "timers=3". Those got a partial search,
// and one without timers. A goal that is still unreachable does not end the search, because an election may need a timer.
// If the protocol must tolerate crashes, and not even the first bounds leave room for one, the result is unknown.
func (l *Lab) CheckGrowing(ctx context.Context, definition *explore.Definition, options CheckOptions) (result *CheckResult, tooLarge []string, err error) {
	options.Search.MaxStates = cmp.Or(options.Search.MaxStates, DefaultGrowingStates)
	if result, err = l.CheckModel(ctx, definition, options); err != nil {
		return result, nil, err
	}
	smallest := result.Settings
	for turns := l.boundsToRaise(definition.Name); len(turns) > 0 && result.Search.IsComplete() && result.Counterexample() == nil; turns = turns[1:] {
		bound := turns[0]
		value := result.Settings.Int(bound.name) + 1
		if value > bound.highest {
			continue
		}
		options.Settings = maps.Clone(result.Settings)
		options.Settings[bound.name] = strconv.Itoa(value)
		raised, err := l.CheckModel(ctx, definition, options)
		switch {
		case err != nil:
			return raised, tooLarge, err
		case raised.Status() == verdict.Unknown:
			tooLarge = append(tooLarge, bound.name+"="+strconv.Itoa(value))
			if bound.name != "timers" && result.Settings.Int("timers") > 0 {
				options.Settings["timers"] = "0" // They multiply the states most, and a bug of recovery may need none.
				if raised, err = l.CheckModel(ctx, definition, options); err != nil || raised.Counterexample() != nil {
					return raised, tooLarge, err
				}
			}
		default:
			result = raised
			turns = append(turns, bound)
		}
	}
	if !slices.Contains(tooLarge, "crashes=1") || result.Counterexample() != nil {
		return result, tooLarge, nil
	}
	options.Settings = maps.Clone(smallest)
	options.Settings["crashes"] = "1"
	withCrash, err := l.CheckModel(ctx, definition, options)
	if err != nil || withCrash.Counterexample() != nil {
		return withCrash, tooLarge, err
	}
	if withCrash.Status() != verdict.Holds {
		result.OmittedFaults = append(result.OmittedFaults, i18n.New("command.check.crashes-too-large"))
	}
	return result, tooLarge, nil
}

// boundsToRaise returns the growingBounds that apply to the named protocol.
func (l *Lab) boundsToRaise(name string) []growingBound {
	protocol, _ := l.Catalog.Lookup(name) // Its model has been built.
	guarantees := runner.DefaultGuarantees(protocol)
	return slices.DeleteFunc(slices.Clone(growingBounds), func(b growingBound) bool {
		if b.fault == sim.FaultLinks && protocol.Links == protocols.Stream { // A stream duplicates nothing.
			return true
		}
		return b.fault != "" && guarantees.LimitsFaults() && !slices.Contains(guarantees.ToleratedFaults, string(b.fault))
	})
}

package recipes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/fuzzer"
)

// fuzzerRecipe returns the definition of the application that sends random requests from
// ZooKeeper's whole API. A run that has one is compared with a model of that API.
func fuzzerRecipe() Recipe {
	return Recipe{
		Name: "fuzzer", Summary: "sends random requests from ZooKeeper's whole API, whose results are compared with a model",
		Parameters: []protocols.Parameter{
			{Name: fuzzer.FeaturesParameter, Default: "random", Help: "the parts of the API that fuzzers use, such as multi,acl,watch; all; or random for a subset that depends on the seed"},
			{Name: fuzzer.ActionsParameter, Default: "all", Help: "the actions that fuzzers take: all, none, or a list of node:number such as \"4:17 5:9\", as shrinking leaves it"},
			{Name: "fuzzRate", Default: "4", Help: "mean number of actions of a fuzzer in a tick"},
		},
		SummaryFields: []string{"session=Session", "last zxid=LastZxid"},
		Types:         protocols.Types{"fuzzer.Client": (*fuzzer.Client)(nil)},
		New:           newFuzzer,
	}
}

// newFuzzer creates a node that sends random requests to the coordination service.
func newFuzzer(env *Environment) protocols.Node {
	env.Require(env.IsZooKeeper, "the application fuzzer needs the protocol zookeeper, zookeeper-paxos or zookeeper-primarybackup")
	c := &fuzzer.Client{
		Self: env.Self, Servers: env.Servers, Tick: env.Tick,
		Interval:  env.Tick / time.Duration(max(1, env.Between("fuzzRate", 1, 1000))),
		IsHostile: cmp.Or(env.Parameters["requestBudget"], "0") != "0", // Without a budget, no attack is refused.
	}
	names := env.Parameters[fuzzer.FeaturesParameter]
	switch names {
	case "random":
	case "all":
		c.Features = fuzzer.Features()
	default:
		for name := range strings.SplitSeq(names, ",") {
			c.Features = append(c.Features, fuzzer.Feature(strings.TrimSpace(name)))
		}
		if slices.ContainsFunc(c.Features, func(f fuzzer.Feature) bool { return !slices.Contains(fuzzer.Features(), f) }) {
			env.Fail(fuzzer.FeaturesParameter, fmt.Sprintf("random, all, or a comma-separated list of some of %v", fuzzer.Features()))
		}
	}
	if text := env.Parameters[fuzzer.ActionsParameter]; text != "all" {
		selection, ok := fuzzer.ParseSelection(text)
		fuzzers := env.Applications["fuzzer"]
		if !ok || slices.ContainsFunc(selection, func(a fuzzer.Action) bool { return !slices.Contains(fuzzers, a.Client) }) {
			env.Fail(fuzzer.ActionsParameter, fmt.Sprintf("all, none, or a list of node:number, with nodes among the fuzzers %v and numbers from 1", fuzzers))
		}
		c.Select(selection)
	}
	return c
}

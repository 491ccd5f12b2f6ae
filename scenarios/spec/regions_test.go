package spec

import (
	"reflect"
	"strings"
	"testing"

	"quorumlab/protocols/catalog"
)

const twoRegions = `
name: x
protocol: zab
regions: {east: 2, west: [w], far: 0}
round-trips: {west <-> east: 60ms, east <-> far: 300ms, west <-> far: 100ms}
`

func TestRegionsStandForTheirNodes(t *testing.T) {
	short := parse(t, twoRegions+`
clients: [{at: east}, {at: far}]
timeline: [{at: 1s, crash: east}]
runs: {a: {}}
failures: {cut: {at: 2s, partition: {isolate: east}}}`)
	long := parse(t, `
name: x
protocol: zab
cluster: {nodes: [east1, east2, w]}
links: {delay: 250us, between: [{from: east1, to: w, delay: 30ms}, {from: east2, to: w, delay: 30ms}, {from: w, to: east1, delay: 30ms}, {from: w, to: east2, delay: 30ms}]}
clients: [{at: east1, retry: east2}, {at: outside, retry: [w, east2, east1]}]
timeline: [{at: 1s, crash: [east1, east2]}, {at: 2s, partition: [[east1, east2], [rest]]}]`)
	essence := func(r Run) []any {
		return []any{r.Cluster, r.Links, r.Timeline, r.Clients[0].Nodes, r.Clients[1].Nodes}
	}
	for _, s := range []*Scenario{short, parse(t, Render(short))} {
		run := s.Runs[0]
		if !reflect.DeepEqual(essence(run), essence(long.Runs[0])) || run.Name != "a-cut" || run.PlaceOf(&run.Clients[1]) != 3 {
			t.Errorf("the run is %+v", run)
		}
	}
}

func TestMistakesWithRegions(t *testing.T) {
	for text, want := range map[string]string{
		"runs: {a: {regions: {north: 1}}}":                                         "lacks east <-> north",
		"runs: {a: {regions: {w: 1}}}":                                             "no other region, node or role",
		"runs: {a: {round-trips: {east <-> wset: 1s}}}":                            "unknown region",
		"cluster: {nodes: 3}":                                                      "must place all nodes",
		"failures: {a: {at: 1s, partition: {bridge: east}}}":                       "a single node",
		"clients: [{at: far}]\nfailures: {a: {at: 1s, partition: {isolate: far}}}": "cannot be applied",
	} {
		if _, err := Parse("x", []byte(twoRegions+text), testVocabulary()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestProtocolGetsTheRegionsOfTheRun(t *testing.T) {
	const text = `{name: x, protocol: quorumstore, regions: {east: 2, west: 1}, round-trips: {east <-> west: 60ms},
		runs: {regional: {parameters: {n: "east:2,west:1"}}, anywhere: {}}}`
	vocabulary := Vocabulary{Protocols: catalog.All().Protocols}
	source := text
	for range 2 { // The rendered scenario states the parameter.
		s, err := Parse("x", []byte(source), vocabulary)
		if err != nil {
			t.Fatal(err)
		}
		if regional, anywhere := s.Runs[0].Parameters["regions"], s.Runs[1].Parameters["regions"]; regional != "east,east,west" || anywhere != "" {
			t.Errorf("the regions are %q and %q", regional, anywhere)
		}
		source = Render(s)
	}
	_, err := Parse("x", []byte(text), vocabulary, "runs.regional.parameters.regions=west,east,east")
	if err == nil || !strings.Contains(err.Error(), `"east,east,west", which follows from`) {
		t.Errorf("regions that contradict the network: %v", err)
	}
}

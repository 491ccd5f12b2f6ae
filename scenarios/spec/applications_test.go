package spec

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/protocols"
)

// TestApplications checks that application nodes follow the servers in recipe order, do not vote,
// and have no clients by default.
func TestApplications(t *testing.T) {
	s := parse(t, `
name: shop
protocol: zab
parameters: {ttl: 5}
cluster: {nodes: 2}
applications: {resource: account, lock: [ann, bob]}
runs:
  one: {}
  more: {applications: {lock: 3}, clients: [{at: lock1, retry: all}, {at: outside}, {at: outside, retry: [n2, account]}]}
`)
	one, more := s.Runs[0], s.Runs[1]
	names := func(r Run) []string { return r.Cluster.Names() }
	if got := names(one); !slices.Equal(got, []string{"n1", "n2", "ann", "bob", "account"}) {
		t.Errorf("the nodes are %v", got)
	}
	if !slices.Equal(one.Cluster.Members, []protocols.NodeID{1, 2}) || len(one.Clients) != 2 {
		t.Errorf("members %v, %d clients", one.Cluster.Members, len(one.Clients))
	}
	if got := names(more); !slices.Equal(got, []string{"n1", "n2", "lock1", "lock2", "lock3", "account"}) {
		t.Errorf("the nodes of the other run are %v", got)
	}
	for i, want := range [][]protocols.NodeID{{3, 4, 5}, {2, 1}, {2, 6}} {
		if got := more.Clients[i]; !slices.Equal(got.Nodes, want) || got.Outside != (i > 0) {
			t.Errorf("client %d: %+v, must ask %v", i+1, got, want)
		}
	}
	again := parse(t, Render(s))
	for i := range s.Runs {
		if !reflect.DeepEqual(again.Runs[i], s.Runs[i]) {
			t.Errorf("written and read again it is\n%+v\nnot\n%+v", again.Runs[i], s.Runs[i])
		}
	}
}

// TestApplicationsAlone checks a run without a protocol, in which all nodes are applications.
func TestApplicationsAlone(t *testing.T) {
	s := parse(t, `
name: alone
protocol: none
applications: {resource: [stock, shipping]}
clients: [{name: ann, at: shipping}, {name: bob}]
`)
	run := s.Runs[0]
	if got := run.Cluster.Names(); !slices.Equal(got, []string{"stock", "shipping"}) || len(run.Servers()) != 0 {
		t.Errorf("the nodes are %v, of which %d run a protocol", got, len(run.Servers()))
	}
	if ann, bob := run.Clients[0].Nodes, run.Clients[1].Nodes; !slices.Equal(ann, []protocols.NodeID{2}) || !slices.Equal(bob, []protocols.NodeID{1}) {
		t.Errorf("the clients ask %v and %v", ann, bob)
	}
	if again := parse(t, Render(s)).Runs[0]; !reflect.DeepEqual(again, run) {
		t.Errorf("written and read again it is\n%+v\nnot\n%+v", again, run)
	}
}

// TestNoProtocolAndNoApplications checks that a run without nodes is an error, not a panic.
func TestNoProtocolAndNoApplications(t *testing.T) {
	if _, err := Parse("none.yaml", []byte("{name: nobody, protocol: none, clients: [{}]}"), testVocabulary()); err == nil {
		t.Error("it is accepted")
	}
}

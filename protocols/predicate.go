package protocols

import "iter"

// Predicate is a claim about the state of all nodes at one instant. An Invariant asks whether it is always true,
// and a Goal whether it is sometimes true. explanation is shown if an invariant is false or a goal is true, and
// should name the nodes and values that make it so.
//
// A Predicate must depend only on its argument, and must neither modify nor keep any part of it. It is evaluated
// after every step of a simulation and in every state of the model checker, but not on a real cluster.
type Predicate func(Cluster) (holds bool, explanation string)

// Cluster holds the state of every node at one instant. The node with the ID i is at index i-1.
type Cluster []NodeState

// NodeState is the state of one node of a Cluster.
type NodeState struct {
	// Name is the node's name in the scenario, such as "n1".
	Name string
	// Node is what the node has in memory, without the wrapper of a mutant. It is nil while the node is down.
	Node Node
	// Disk holds the writes whose fsync has completed.
	Disk Disk
}

// Running yields the name and the state of each node that is up and has the type T, in the order of their IDs.
func Running[T Node](cluster Cluster) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for i := range cluster {
			if node, ok := As[T](cluster[i].Node); ok && !yield(cluster[i].Name, node) {
				return
			}
		}
	}
}

// Goal is a state that some runs of a protocol should reach. Missing it is no failure, unless a scenario lists it
// under `happens`, or a CheckModel among its Situations.
type Goal struct {
	// Name identifies the goal in scenarios, such as "two-leaders".
	Name string
	// Statement describes the state in one English sentence.
	Statement string
	// Sometimes is true in the states that reach the goal.
	Sometimes Predicate
}

// String returns the name of the goal in reports, in CheckModel.Situations and in Lab.NeverGenerated, such as
// "goal two-leaders".
func (g Goal) String() string { return "goal " + g.Name }

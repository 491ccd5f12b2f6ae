package network

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// Pair identifies the link from one node to another.
type Pair struct {
	// From is the sender.
	From protocols.NodeID `json:"from"`
	// To is the receiver.
	To protocols.NodeID `json:"to"`
}

// Partition is a named set of cut links. Partitions may overlap: a link works only if no partition
// cuts it, so healing one partition never heals another.
type Partition struct {
	// Name identifies the partition, so that it can be healed separately from others.
	Name string
	// Pairs holds the cut links, sorted by From and then To, without duplicates.
	Pairs []Pair
}

// Cut starts a partition that blocks the given links, replacing any partition with the same name.
// If one of the pairs is not a link of the network, it returns an error and changes nothing.
func (n *Network) Cut(name string, pairs []Pair) error {
	for _, p := range pairs {
		if p.From == p.To || !n.has(p.From) || !n.has(p.To) {
			return fmt.Errorf("partition %q: no link from node %d to node %d among %d nodes",
				name, p.From, p.To, n.Nodes)
		}
	}
	n.Heal(name)
	i, _ := n.partition(name)
	pairs = sortedPairs(slices.Clone(pairs))
	n.Partitions = slices.Insert(n.Partitions, i, Partition{Name: name, Pairs: pairs})
	for _, p := range pairs {
		n.Severed[n.linkIndex(p.From, p.To)]++
	}
	return nil
}

// Heal ends the partition with the given name. It reports false if there is none.
func (n *Network) Heal(name string) bool {
	i, found := n.partition(name)
	if !found {
		return false
	}
	for _, p := range n.Partitions[i].Pairs {
		n.Severed[n.linkIndex(p.From, p.To)]--
	}
	n.Partitions = slices.Delete(n.Partitions, i, i+1)
	return true
}

// HealLinks removes the given links from every partition that cuts them. A partition that has no
// links left ends.
func (n *Network) HealLinks(pairs []Pair) {
	for i := range n.Partitions {
		partition := &n.Partitions[i]
		partition.Pairs = slices.DeleteFunc(partition.Pairs, func(p Pair) bool {
			healed := slices.Contains(pairs, p)
			if healed {
				n.Severed[n.linkIndex(p.From, p.To)]--
			}
			return healed
		})
	}
	n.Partitions = slices.DeleteFunc(n.Partitions, func(p Partition) bool { return len(p.Pairs) == 0 })
}

// HealAll ends all partitions.
func (n *Network) HealAll() {
	n.Partitions = nil
	clear(n.Severed)
}

// Reachable reports whether the link from one node to another is not cut. The opposite direction
// may differ.
func (n *Network) Reachable(from, to protocols.NodeID) bool {
	return n.Severed[n.linkIndex(from, to)] == 0
}

// has reports whether the network has a node with the given ID.
func (n *Network) has(node protocols.NodeID) bool {
	return node >= 1 && int(node) <= n.Nodes
}

// partition returns the index in Partitions at which the named partition is or would be inserted,
// and reports whether it is there.
func (n *Network) partition(name string) (int, bool) {
	return slices.BinarySearchFunc(n.Partitions, name, func(p Partition, name string) int {
		return strings.Compare(p.Name, name)
	})
}

// sortedPairs sorts links in place by sender and then by receiver, and returns them without
// duplicates.
func sortedPairs(pairs []Pair) []Pair {
	slices.SortFunc(pairs, func(a, b Pair) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return slices.Compact(pairs)
}

package stepper

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Sides returns Command.Sides for the cuts at the step being viewed.
func (t *Tree) Sides() []int {
	return numberSides(len(t.NodeNames()), t.Branch().FaultsAt(t.Step()).Cut)
}

// numberSides returns the number of each node's side, from 0 in the order of the nodes.
func numberSides(nodes int, cut []network.Pair) []int {
	isCut := map[network.Pair]bool{}
	for _, link := range cut {
		isCut[link] = true
	}
	sides, count := slices.Repeat([]int{-1}, nodes), 0
	for first := range sides {
		if sides[first] >= 0 {
			continue
		}
		sides[first] = count
		for queue := []int{first}; len(queue) > 0; queue = queue[1:] {
			for other := range sides {
				a, b := protocols.NodeID(queue[0]+1), protocols.NodeID(other+1)
				if sides[other] < 0 && !(isCut[network.Pair{From: a, To: b}] && isCut[network.Pair{From: b, To: a}]) {
					sides[other], queue = count, append(queue, other)
				}
			}
		}
		count++
	}
	return sides
}

// groupBySide returns the nodes that have the same number in sides, in the order of each group's first node.
func groupBySide[T comparable](sides []T) (groups [][]protocols.NodeID) {
	for i, side := range sides {
		at := slices.IndexFunc(groups, func(group []protocols.NodeID) bool { return sides[group[0]-1] == side })
		if at < 0 {
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], protocols.NodeID(i+1))
	}
	return groups
}

// cutsWithinSides returns those of the cut links whose ends are on one side.
func cutsWithinSides(sides []int, cut []network.Pair) (within []network.Pair) {
	for _, link := range cut {
		if sides[link.From-1] == sides[link.To-1] && !slices.Contains(within, link) {
			within = append(within, link)
		}
	}
	return within
}

// isSplit reports whether the cut links separate groups of nodes, and do nothing else.
func (t *Tree) isSplit(cut []network.Pair) bool {
	return len(cut) > 0 && cutsWithinSides(numberSides(len(t.NodeNames()), cut), cut) == nil
}

// NameSides returns a text such as "n1 n2 | n3" for a value of Command.Sides.
func NameSides[T comparable](names []string, sides []T) string {
	var texts []string
	for _, side := range groupBySide(sides) {
		texts = append(texts, strings.Join(namesOf(names, side), " "))
	}
	return strings.Join(texts, " | ")
}

func namesOf(all []string, nodes []protocols.NodeID) (names []string) {
	for _, node := range nodes {
		names = append(names, all[node-1])
	}
	return names
}

// linkNames returns texts such as "n1 -> n2". A link that is listed in both directions appears once, with "<->".
func (t *Tree) linkNames(links []network.Pair) (names []string) {
	for _, link := range links {
		from, to := t.NodeNames()[link.From-1], t.NodeNames()[link.To-1]
		switch {
		case !slices.Contains(links, network.Pair{From: link.To, To: link.From}):
			names = append(names, from+" -> "+to)
		case link.From < link.To:
			names = append(names, from+" <-> "+to)
		}
	}
	return names
}

// partition translates the command Partition.
func (t *Tree) partition(sides []int) (interventions []trace.Intervention, refusal i18n.Message) {
	if len(sides) != len(t.NodeNames()) {
		return nil, i18n.New("stepper.refusal.no-such-node", "Node", min(len(sides), len(t.NodeNames()))+1)
	}
	cut, wanted := t.Branch().FaultsAt(t.Step()).Cut, network.Split(groupBySide(sides)...)
	switch healed := cutsWithinSides(sides, cut); {
	case healed != nil && len(wanted) == 0:
		interventions = append(interventions, injectFault(sim.Fault{Kind: sim.HealLinks}))
	case healed != nil:
		interventions = append(interventions, injectFault(sim.Fault{Kind: sim.HealLinks, Pairs: healed}))
	}
	if slices.ContainsFunc(wanted, func(link network.Pair) bool { return !slices.Contains(cut, link) }) {
		interventions = append(interventions, cutByHand(len(t.Branch().interventionsUpTo(t.Step()))+len(interventions), wanted))
	}
	if interventions == nil {
		refusal = i18n.New("stepper.refusal.same-sides")
	}
	return interventions, refusal
}

// moveNode translates the command MoveNode, and returns the view in which the interventions apply. In a playground, a move
// right after a partition corrects it, so that the user can make the sides node by node.
func (t *Tree) moveNode(node, peer protocols.NodeID) (at *Tree, interventions []trace.Intervention, refusal i18n.Message) {
	if refusal = t.validateNodes(node, cmp.Or(peer, node)); !refusal.IsZero() {
		return t, nil, refusal
	}
	sides := t.Sides()
	if sides[node-1] = len(sides); peer != 0 {
		sides[node-1] = t.Sides()[peer-1]
	}
	interventions, refusal = t.partition(sides)
	earlier := t.Branch().interventionsUpTo(t.Step())
	if !refusal.IsZero() || !t.IsPlayground() || len(earlier) == 0 {
		return t, interventions, refusal
	}
	if last := earlier[len(earlier)-1]; last.InjectFault != nil && last.InjectFault.Kind == sim.CutLinks && t.Now() == last.At+restTime {
		before := viewOf(nil, Position{t.Branch(), t.Branch().StepAt(last.At)}, last.At)
		if corrected, refusal := before.partition(sides); refusal.IsZero() {
			return before, corrected, refusal
		}
	}
	return t, interventions, refusal
}

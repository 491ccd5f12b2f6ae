package spec

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Links is the network between the nodes. Beside its own keys it has those of
// ConditionsChange, for Default.
type Links struct {
	// The kind of the links. Default: what the protocol demands.
	Kind    protocols.LinkKind `yaml:"kind" as:"datagram|stream"`
	Default network.Conditions
	// Ordered pairs of nodes whose links differ from the others.
	Between []LinkConditions `yaml:"between"`
	// How long a stream holds back data at a cut before it breaks. Default 5 ticks.
	StreamTimeout time.Duration `yaml:"stream-timeout" above0:"a time-out"`
	// How long a node takes to learn that a peer cannot be reached. Default 1 tick.
	DialTimeout time.Duration `yaml:"dial-timeout" above0:"a time-out"`
	// Delay between a client and a node. Default {uniform: [100us, 500us]}.
	ClientDelay network.Distribution `yaml:"client-delay"`
	// Chance that a request or an answer is lost between a client and a node. Default 0%.
	ClientLoss network.Probability `yaml:"client-loss"`
}

// LinkConditions are the conditions of one ordered pair, complete. Links.Between has each
// pair at most once, ordered by From and To.
type LinkConditions struct {
	network.Pair
	Conditions network.Conditions
}

// pairForm is the ordered pair of LinkConditions, whose conditions stand beside it.
type pairForm struct {
	// The sending node.
	From protocols.NodeID `yaml:"from" jsonschema:"required"`
	// The receiving node.
	To protocols.NodeID `yaml:"to" jsonschema:"required"`
}

// ConditionsOf returns the conditions of an ordered pair at the start.
func (l Links) ConditionsOf(from, to protocols.NodeID) network.Conditions {
	for _, b := range l.Between {
		if b.Pair == (network.Pair{From: from, To: to}) {
			return b.Conditions
		}
	}
	return l.Default
}

func (l *Links) decode(d *decoder, t *tree) {
	*l = Links{
		Kind: d.protocol.Links, StreamTimeout: 5 * d.run.Cluster.Tick, DialTimeout: d.run.Cluster.Tick,
		Default: network.Conditions{
			Delay:        network.UniformDelay(time.Millisecond, 5*time.Millisecond),
			ReorderDelay: network.UniformDelay(time.Millisecond, 20*time.Millisecond),
		},
		ClientDelay: network.UniformDelay(100*time.Microsecond, 500*time.Microsecond),
	}
	change := changeTo(&l.Default)
	if !d.structure(t, &change, l) {
		return
	}
	if l.Kind == protocols.Datagram && d.protocol.Links == protocols.Stream {
		d.fail(t.at("kind"), quote(string(l.Kind)), "stream", d.protocol.Name+" assumes streams: leave `kind` out")
	}
	change.check(d, t)
	seen := map[network.Pair]bool{}
	for i, b := range l.Between {
		item := child(t, "between").items[i]
		switch {
		case b.From == 0 || b.To == 0: // reported
		case b.From == b.To:
			d.fail(item.at("to"), "a link of a node with itself", "a node other than "+item.entry("from").value.text, "")
		case seen[b.Pair]:
			d.fail(item.at("from"), "the same pair a second time", "each ordered pair once", "")
		}
		seen[b.Pair] = true
	}
	slices.SortFunc(l.Between, func(a, b LinkConditions) int { return byEnds(a.Pair, b.Pair) })
}

func (l *Links) encode(e encoder) *tree {
	change := changeTo(&l.Default)
	if l.Default.MTU == 0 {
		change.MTU = nil // Hardly any run has an MTU from the start.
	}
	return e.structure(l, &change)
}

func (l *LinkConditions) decode(d *decoder, t *tree) {
	l.Conditions = d.run.Links.Default
	var pair pairForm
	change := changeTo(&l.Conditions)
	if d.structure(t, &pair, &change) {
		l.Pair = network.Pair(pair)
		change.check(d, t)
	}
}

func (l *LinkConditions) encode(e encoder) *tree {
	pair, change := pairForm(l.Pair), changeTo(&l.Conditions)
	if l.Conditions.MTU == 0 && e.run.Links.Default.MTU == 0 {
		change.MTU = nil
	}
	return e.structure(&pair, &change)
}

// ConditionsChange replaces those conditions of links that are not nil.
type ConditionsChange struct {
	// Delay of a message. Default {uniform: [1ms, 5ms]}.
	Delay *network.Distribution `yaml:"delay,omitempty"`
	// Chance that a datagram is lost.
	Loss *network.Probability `yaml:"loss,omitempty"`
	// Chance that a datagram arrives twice.
	Duplicate *network.Probability `yaml:"duplicate,omitempty"`
	// Chance that a datagram is overtaken by later ones: a share, or {chance, delay}.
	Reorder Reordering `yaml:"reorder,omitempty"`
	// Chance that a message is damaged: a datagram is then lost, a stream breaks.
	Corrupt *network.Probability `yaml:"corrupt,omitempty"`
	// Such as 10MB/s. Default: no limit.
	Bandwidth *uint64 `yaml:"bandwidth,omitempty" as:"speed"`
	// Messages above this many bytes, headers included, never arrive (an MTU black hole). On a stream such a message blocks all behind it until the connection breaks. Default 0: no limit.
	MTU *uint64 `yaml:"mtu,omitempty"`
}

// Reordering changes how often and for how long datagrams are held back.
type Reordering struct {
	// Chance that a message is held back.
	Chance *network.Probability `yaml:"chance,omitempty" jsonschema:"required"`
	// For how long. Default {uniform: [1ms, 20ms]}.
	Delay *network.Distribution `yaml:"delay,omitempty"`
}

func (r *Reordering) decode(d *decoder, t *tree) {
	if t.kind == kindMapping {
		d.structure(t, r)
		return
	}
	d.into(t, &r.Chance)
}

// changeTo returns the change that turns any conditions into c. Writing through it changes
// c.
func changeTo(c *network.Conditions) ConditionsChange {
	return ConditionsChange{
		Delay: &c.Delay, Loss: &c.Loss, Duplicate: &c.Duplicate, Corrupt: &c.Corrupt, Bandwidth: &c.Bandwidth, MTU: &c.MTU,
		Reorder: Reordering{&c.Reorder, &c.ReorderDelay},
	}
}

// check refuses datagram-only conditions on streams.
func (c *ConditionsChange) check(d *decoder, t *tree) {
	if d.run.Links.Kind != protocols.Stream {
		return
	}
	for _, chance := range []struct {
		key   string
		value *network.Probability
	}{{"loss", c.Loss}, {"duplicate", c.Duplicate}, {"reorder", c.Reorder.Chance}} {
		if given := child(t, chance.key); given != nil && *chance.value > 0 {
			d.fail(given.at("chance"), "a chance that only datagrams have", "0% on stream links", "streams lose nothing until they break: use partition, flap, corrupt or longer delays")
		}
	}
}

// Apply returns conditions after the change.
func (c ConditionsChange) Apply(conditions network.Conditions) network.Conditions {
	set(&conditions.Delay, c.Delay)
	set(&conditions.Loss, c.Loss)
	set(&conditions.Duplicate, c.Duplicate)
	set(&conditions.Reorder, c.Reorder.Chance)
	set(&conditions.ReorderDelay, c.Reorder.Delay)
	set(&conditions.Corrupt, c.Corrupt)
	set(&conditions.Bandwidth, c.Bandwidth)
	set(&conditions.MTU, c.MTU)
	return conditions
}

func set[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

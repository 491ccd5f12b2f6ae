package spec

import "strconv"

// Operator is what traces and stories call the sessions that change the members and the
// leader. No client has this name.
const Operator = "operator"

// Reconfigure has the operator ask for new members until it is answered. If Members is nil,
// they are the members in force when the operator first asks, minus Remove and plus Add.
// Lists that the document omits are nil.
type Reconfigure struct {
	// The new members: a node, a list, roles, or all. Not together with add or remove.
	Members []Target `yaml:"members,omitempty" as:"several"`
	// Who joins: a node, a list, or `a-spare`, a node that is up and not a member.
	Add spares `yaml:"add,omitempty"`
	// Who leaves: a node, a list, or a role.
	Remove []Target `yaml:"remove,omitempty" as:"several"`
	// Do nothing if fewer members would be left. Default 1.
	MinMembers int `yaml:"min-members"`
}

// Handover has the operator ask the leader, once, to hand over to another node.
type Handover struct {
	// The node that is to lead, or a role. An operator asks the leader to hand over to it, as soon as
	// there is a leader. The leader may refuse.
	To Target `yaml:"lead" jsonschema:"required" as:"each"`
}

func (*Handover) check(d *decoder, t *tree) { d.changeable(t.place, "a handover") }

// Core permanently ends the faults of some nodes, and leaves the rest alone. The core is
// the first nodes of Order: at least Size of them, and enough for a majority of both the
// current and the requested members. Nodes outside it are cut off or (Crash) crash.
type Core struct {
	// All nodes, in order of preference for the core: from now on, the first ones that
	// make a majority of the members, or more, are healthy.
	Order []Target `yaml:"core" jsonschema:"required" as:"name"`
	// Minimum number of nodes in the core. Default 1.
	Size int `yaml:"size"`
	// What becomes of the nodes outside the core. Default cut.
	Crash bool `yaml:"outside" as:"cut|crash"`
	// How many of their writes survive if they crash; see crash.
	Keep Keep `yaml:"keep"`
}

// has leaves out `keep` if nothing crashes.
func (c *Core) has(key string) bool { return key != "keep" || c.Crash }

// changeable refuses a membership change or a handover if the protocol does not support them.
func (d *decoder) changeable(where place, what string) {
	if d.protocol.Name == "" || d.protocol.SupportsReconfigure {
		return
	}
	var able []string
	for _, p := range d.vocabulary.Protocols {
		if p.SupportsReconfigure {
			able = append(able, p.Name)
		}
	}
	hint := "no protocol can yet"
	if len(able) > 0 {
		hint = "these can: " + list(able)
	}
	d.fail(where, what, "none, for "+d.protocol.Name+" cannot change its members or its leader on request", hint)
}

func (r *Reconfigure) decode(d *decoder, t *tree) {
	if !d.structure(t, r) {
		return
	}
	d.changeable(t.place, "a change of the members")
	changes := r.Add != nil || r.Remove != nil
	nodes := len(d.run.Cluster.Nodes)
	switch {
	case changes == (r.Members != nil):
		d.fail(t.place, "both or neither of `members` and a change", "either members, or add and remove", "")
	case r.MinMembers < 1 || r.MinMembers > nodes:
		d.fail(t.at("min-members"), plural(r.MinMembers, "member")+" at least", "1 to "+strconv.Itoa(nodes), "")
	case !changes && len(r.Members) == 0:
		d.fail(t.place, "no members", "at least one", "")
	}
}

// spares are nodes that are to join.
type spares []Target

func (s *spares) decode(d *decoder, t *tree) {
	*s = spares{}
	for _, item := range d.items(t, true) {
		target := Target{Role: Spare}
		if item.text != string(Spare) {
			if target = d.target(item); target.Role != "" {
				d.refuse(item.place, string(target.Role), "a node by name, or `a-spare`", "only a node that is not a member can join")
			}
		}
		*s = append(*s, target)
	}
}

func (c *Core) check(d *decoder, t *tree) {
	if t.entry("keep") != nil && !c.Crash {
		d.fail(t.at("keep"), "`keep`", "it only together with `outside: crash`", "")
	}
	if nodes := len(d.run.Cluster.Nodes); len(c.Order) != nodes || c.Size < 1 || c.Size > nodes {
		d.fail(t.at("at"), "a core of "+strconv.Itoa(c.Size)+" of "+plural(len(c.Order), "node"),
			"all "+strconv.Itoa(nodes)+" nodes in `core`, and a `size` up to that", "")
	}
}

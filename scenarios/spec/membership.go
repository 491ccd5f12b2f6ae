package spec

import "strconv"

// Operator is the session name under which traces and event logs show membership changes and
// leadership transfers. No client may have this name.
const Operator = "operator"

// Reconfigure is a scheduled membership change in a scenario. A simulated administrator requests
// the new set of voters, and retries until it gets a reply. If Members is nil, the new voters are
// those at the time of the first request, minus Remove and plus Add. Lists that the scenario file
// omits are nil.
type Reconfigure struct {
	// Members lists the new members: a node, a list, roles, or `all`. It cannot be combined with
	// `add` or `remove`.
	Members []Target `yaml:"members,omitempty" as:"several"`
	// Add selects the nodes that join: a node, a list, or `a-spare` for any running non-member.
	Add joiningNodes `yaml:"add,omitempty"`
	// Remove selects the nodes that leave: a node, a list or a role.
	Remove []Target `yaml:"remove,omitempty" as:"several"`
	// MinMembers skips the change if fewer members than this would remain. Default 1.
	MinMembers int `yaml:"min-members"`
}

// Handover is a scheduled leadership transfer in a scenario. A simulated administrator sends the
// leader a single request to hand over to another node.
type Handover struct {
	// To is the node or role that should become leader. The operator requests the transfer as soon
	// as there is a leader, which may refuse. With `any`, the leader chooses its successor.
	To Target `yaml:"lead" jsonschema:"required" as:"each"`
}

// validate reports an error at the YAML node t, which schedules a leadership transfer, if the
// protocol does not support such transfers.
func (*Handover) validate(d *decoder, t *tree) {
	d.requireReconfigure(t.position, "leadership transfers")
}

// Core is a scheduled action that keeps some nodes healthy and connected for the rest of the run,
// so that liveness can be checked. The other nodes are partitioned away or crashed. The healthy
// nodes are the first ones in Order: at least Size, and enough for a majority both of the current
// voters and of any voters that a pending membership change requests.
type Core struct {
	// Order lists all nodes in order of preference. The first nodes that form a majority of the
	// members stay healthy from now on.
	Order []Target `yaml:"core" jsonschema:"required" as:"name"`
	// Size is the minimum number of nodes in the core. Default 1.
	Size int `yaml:"size"`
	// Crash selects whether the nodes outside the core are cut off or crashed. Default cut.
	Crash bool `yaml:"outside" as:"cut|crash"`
	// Keep is how many unsynced writes survive on the crashed nodes, as in `crash`.
	Keep Keep `yaml:"keep"`
}

// writesKey reports whether the given key is included when c is encoded as YAML. A Core is a fault
// that leaves a majority of nodes healthy, and disconnects or crashes the rest. The key `keep`, the
// number of unsynced writes that survive a crash, is included only if c crashes nodes.
func (c *Core) writesKey(key string) bool { return key != "keep" || c.Crash }

// requireReconfigure reports an error at the given position in the scenario file, unless the
// protocol supports membership changes and leadership transfers. The argument `feature` says which
// of the two the scenario uses, for the error message.
func (d *decoder) requireReconfigure(where position, feature string) {
	if d.protocol.Name == "" || d.protocol.SupportsReconfigure {
		return
	}
	var supporting []string
	for _, p := range d.vocabulary.Protocols {
		if p.SupportsReconfigure {
			supporting = append(supporting, p.Name)
		}
	}
	hint := ""
	if d.run.Program != nil {
		hint = "if the program takes such requests, write `consensus: true, reconfigure: true` under `protocol`"
	} else if len(supporting) > 0 {
		hint = "use one of " + joinNames(supporting)
	}
	d.report(where, d.protocol.Name+" does not support "+feature, hint)
}

// decode reads a membership change from the YAML node t. It checks that the protocol supports such
// changes, and that either the new members or the nodes to add and remove are given, but not both.
func (r *Reconfigure) decode(d *decoder, t *tree) {
	if !d.decodeStructs(t, r) {
		return
	}
	d.requireReconfigure(t.position, "membership changes")
	changes := r.Add != nil || r.Remove != nil
	nodes := len(d.run.Cluster.Nodes)
	switch {
	case changes == (r.Members != nil):
		d.report(t.position, "`reconfigure` needs either `members` or `add` and `remove`, but not both", "")
	case r.MinMembers < 1 || r.MinMembers > nodes:
		d.report(t.at("min-members"), "`min-members` must be from 1 to "+strconv.Itoa(nodes), "")
	case !changes && len(r.Members) == 0:
		d.fail(t.position, "no members", "at least one", "")
	}
}

// joiningNodes lists the nodes that a membership change adds. Each is given by name, or as
// `a-spare`, which stands for any running node that is not a member.
type joiningNodes []Target

// decode reads the nodes that a membership change adds from the YAML node t. Each is a node's name,
// or `a-spare` for any running node that is not a member.
func (s *joiningNodes) decode(d *decoder, t *tree) {
	*s = joiningNodes{}
	for _, item := range d.items(t, true) {
		target := Target{Role: Spare}
		if item.text != string(Spare) {
			if target = d.target(item); target.Role != "" {
				d.failIfResolving(item.position, string(target.Role), "a node by name, or `a-spare`", "only a node that is not a member can join")
			}
		}
		*s = append(*s, target)
	}
}

// validate checks the settings of c, a scheduled fault that keeps a majority of the nodes healthy
// and cuts off or crashes the others. c.Order, the order in which nodes are picked for that
// majority, must list all nodes. c.Size, the minimum number of healthy nodes, must be between 1 and
// the number of nodes. The key `keep`, which says how many unsynced writes survive, is allowed only
// if nodes crash. t is the YAML node that c was decoded from.
func (c *Core) validate(d *decoder, t *tree) {
	if t.entry("keep") != nil && !c.Crash {
		d.report(t.at("keep"), "`keep` requires `outside: crash`", "")
	}
	if nodes := len(d.run.Cluster.Nodes); len(c.Order) != nodes || c.Size < 1 || c.Size > nodes {
		d.fail(t.at("at"), "a core of "+strconv.Itoa(c.Size)+" of "+plural(len(c.Order), "node"),
			"all "+strconv.Itoa(nodes)+" nodes in `core`, and a `size` up to that", "")
	}
}

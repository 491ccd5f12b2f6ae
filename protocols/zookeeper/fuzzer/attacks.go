package fuzzer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Attack describes an expensive request, and the znodes that make it expensive. One session sends the
// requests of Prepare, which may fail, and then that of Request. They have no Xid yet.
type Attack struct {
	// Name says which costs the attack multiplies.
	Name string
	// Root is the path below which the attack creates its znodes. It is a child of the root.
	Root string
	// PacketBytes is the size on the wire that no request exceeds.
	PacketBytes int
	// Op is the opcode of the expensive request: Multi, MultiRead, CountChildren, GetEphemerals,
	// CloseSession, SetWatches for the targets, or SetWatches2 for as many absent znodes as fit.
	Op tree.Op
	// Steps are repeated in a Multi until the packet is full.
	Steps []Step

	// Targets is the number of znodes on which the steps work in turn. 0 counts as 1.
	Targets int
	// Existing, if not 0, is the number of children that Root has already, whose names count up in
	// hexadecimal. The targets are scattered among them, and get siblings instead of sequential or
	// ephemeral children. Depth must then be 0.
	Existing int
	// DataBytes is the size of each target's data.
	DataBytes int
	// ACLLength is the number of entries in each target's ACL that come before the one that matches.
	ACLLength int
	// Logins is the number of users as whom the session logs in.
	Logins int
	// UserBytes is added to the length of each user's name.
	UserBytes int
	// Depth is the number of znodes between Root and the targets.
	Depth int
	// LimitsBytes, if not 0, puts a quota on Root whose limits have this size, with a folder for each
	// znode between Root and the targets.
	LimitsBytes int
	// Ephemerals is the number of ephemeral znodes that the session creates below the targets.
	Ephemerals int
	// EphemeralBytes is the size of each ephemeral znode's data.
	EphemeralBytes int
	// NameBytes is added to the length of each ephemeral znode's name.
	NameBytes int
	// SpacerBytes, if not 0, gives each ephemeral znode a persistent neighbor with this much data.
	SpacerBytes int
	// Watches is true if the session watches Root and all znodes down to the targets recursively.
	Watches bool
}

// Step is one or two operations of a Multi on a target.
type Step int

// These are the steps. StepCount is their number.
const (
	// CreateChild creates a sequential child.
	CreateChild Step = iota
	// ReplaceChild creates a child and deletes it.
	ReplaceChild
	// ExpandLogins creates a sequential child whose ACL names every login 16 times.
	ExpandLogins
	// CopyLogins creates a sequential child whose ACL names every login once. As with DeleteTarget,
	// each target has only one turn.
	CopyLogins
	// WriteTarget replaces the target's data with nothing.
	WriteTarget
	// CheckTarget checks the target's version.
	CheckTarget
	// DeleteTarget deletes the target.
	DeleteTarget
	// RecountTree creates and deletes the znode that holds the usage of the whole tree.
	RecountTree
	// RecountNothing does so for a path that has no znode.
	RecountNothing
	StepCount
)

// Attacks returns one attack of each known kind. No request exceeds packetBytes, and no attack stores
// more than about 60 times as much. Each has its own Root.
func Attacks(packetBytes int) []Attack {
	large := packetBytes * 9 / 10
	many := packetBytes / 20
	long := min(1400, packetBytes/40)
	depth := min(2000, packetBytes/100)
	attacks := []Attack{
		{Name: "copies-between-recounts", Op: tree.Multi, Steps: []Step{ReplaceChild, RecountNothing}, DataBytes: large},
		{Name: "recounts", Op: tree.Multi, Steps: []Step{RecountTree}},
		{Name: "recounts-after-changes", Op: tree.Multi, Steps: []Step{CreateChild, RecountNothing}},
		{Name: "large-parents", Op: tree.Multi, Steps: []Step{CreateChild}, Targets: 60, DataBytes: large},
		{Name: "many-creates", Op: tree.Multi, Steps: []Step{CreateChild}, Targets: many, LimitsBytes: 1},
		{Name: "many-deletes", Op: tree.Multi, Steps: []Step{DeleteTarget}, Targets: many},
		{Name: "long-acl", Op: tree.Multi, Steps: []Step{CheckTarget, WriteTarget}, ACLLength: long, Logins: 55},
		{Name: "long-acls", Op: tree.Multi, Steps: []Step{CheckTarget}, Targets: many / 50, ACLLength: long, Logins: 55},
		{Name: "logins-in-acls", Op: tree.Multi, Steps: []Step{ExpandLogins}, Logins: 55},
		{Name: "long-limits", Op: tree.Multi, Steps: []Step{ReplaceChild}, LimitsBytes: large},
		{Name: "deep-paths", Op: tree.Multi, Steps: []Step{ReplaceChild}, Depth: depth, LimitsBytes: 1, Watches: true},
		{Name: "watched-writes", Op: tree.Multi, Steps: []Step{WriteTarget}, Watches: true},
		{Name: "reads-of-long-acl", Op: tree.MultiRead, ACLLength: long, Logins: 55},
		{Name: "reads-of-large-data", Op: tree.MultiRead, DataBytes: large},
		{Name: "restored-watches", Op: zookeeper.SetWatches, ACLLength: long},
		{Name: "count-of-all", Op: tree.CountChildren},
		{Name: "list-of-ephemerals", Op: tree.GetEphemerals, Ephemerals: many},
		{Name: "many-ephemerals", Op: tree.CloseSession, Ephemerals: 3 * many, LimitsBytes: 1, Watches: true},
		{Name: "scattered-ephemerals", Op: tree.CloseSession, Targets: many, Ephemerals: many},
		{Name: "spaced-ephemerals", Op: tree.CloseSession, Ephemerals: 3 * many, SpacerBytes: 270},
		{Name: "large-ephemerals", Op: tree.CloseSession, Ephemerals: 2 * many, EphemeralBytes: 500},
		{Name: "long-named-ephemerals", Op: tree.CloseSession, Ephemerals: 400, NameBytes: packetBytes / 10},
		{Name: "long-login-in-acls", Op: tree.Multi, Steps: []Step{CopyLogins}, Targets: many / 8, Logins: 1, UserBytes: min(3900, large/2)},
		{Name: "new-watches", Op: zookeeper.SetWatches2},
	}
	for i := range attacks {
		attacks[i].Root = fmt.Sprintf("/x%d", i)
		attacks[i].PacketBytes = packetBytes
	}
	return attacks
}

// parent returns the path of the targets' parent.
func (a *Attack) parent() string { return a.Root + strings.Repeat("/d", a.Depth) }

// target returns the path of the target that has its turn in the given round.
func (a *Attack) target(round int) string {
	number := round % max(1, a.Targets)
	if a.Existing > 0 {
		const prime = 104729
		number = int(int64(number) * prime % int64(a.Existing))
	}
	return fmt.Sprintf("%s/%x", a.parent(), number)
}

// newPrefix returns the start of the path of a sequential or ephemeral znode that is created in the given round.
func (a *Attack) newPrefix(round int) string {
	if a.Existing > 0 {
		return a.target(round) + "-"
	}
	return a.target(round) + "/"
}

// newZnode returns the operation that creates a znode with an open ACL.
func newZnode(path string, flags tree.Flags) tree.Operation {
	return tree.Operation{Op: tree.Create, Path: path, Flags: flags, ACL: tree.OpenACL()}
}

// Prepare returns the requests that log in, create the znodes and set the watches of the attack.
func (a *Attack) Prepare() (requests []zookeeper.Request) {
	for i := range a.Logins {
		requests = append(requests, login(tree.Identity{Scheme: "digest", ID: fmt.Sprintf("%d%s:x", i, strings.Repeat("u", a.UserBytes))}))
	}
	creates := []tree.Operation{newZnode(quotaRoot+a.Root+"-absent", tree.Persistent)}
	var folders []tree.Operation
	for path := a.Root; len(path) <= len(a.parent()); path += "/d" {
		creates = append(creates, newZnode(path, tree.Persistent))
		folders = append(folders, newZnode(quotaRoot+path, tree.Persistent))
		if a.Watches {
			watch := zookeeper.WatchRequest{Path: path, Kind: 1}
			requests = append(requests, zookeeper.Request{Operation: tree.Operation{Op: zookeeper.AddWatch}, WatchRequest: watch})
		}
	}
	target := tree.Operation{Op: tree.Create, Data: strings.Repeat("x", a.DataBytes)}
	for i := range a.ACLLength {
		network := tree.Identity{Scheme: "ip", ID: fmt.Sprintf("1.%d.%d.0/24", i/256, i%256)}
		target.ACL = append(target.ACL, tree.ACL{Permissions: tree.All, Identity: network})
	}
	target.ACL = append(target.ACL, tree.OpenACL()...)
	for i := range max(1, a.Targets) {
		target.Path = a.target(i)
		creates = append(creates, target)
	}
	if a.Existing > 0 {
		creates = creates[:1] // Root and the targets exist.
	}
	data, spacing := strings.Repeat("x", a.EphemeralBytes), strings.Repeat("x", a.SpacerBytes)
	for i := range a.Ephemerals {
		path := fmt.Sprintf("%s%x%s", a.newPrefix(i), i, strings.Repeat("n", a.NameBytes))
		ephemeral := newZnode(path, tree.Ephemeral)
		ephemeral.Data = data
		creates = append(creates, ephemeral)
		if a.SpacerBytes > 0 {
			spacer := newZnode(path+"-", tree.Persistent)
			spacer.Data = spacing
			creates = append(creates, spacer)
		}
	}
	requests = append(requests, a.bundle(creates)...)
	if a.LimitsBytes > 0 { // The quota comes last, because it makes the other requests expensive.
		limits := newZnode(quotaRoot+a.Root+"/zookeeper_limits", tree.Persistent)
		limits.Data = strings.Repeat("a,", a.LimitsBytes/2)
		usage := newZnode(quotaRoot+a.Root+"/zookeeper_stats", tree.Persistent)
		requests = append(requests, a.bundle(folders)...)
		requests = append(requests, zookeeper.Request{Operation: limits}, zookeeper.Request{Operation: usage})
	}
	return requests
}

// bundle packs operations into multis that fill a sixteenth of a packet, so that they are cheap.
func (a *Attack) bundle(operations []tree.Operation) (requests []zookeeper.Request) {
	for len(operations) > 0 {
		count := 0
		for bytes := 0; count < len(operations); count++ {
			bytes += partBytes(&operations[count])
			if count > 0 && bytes > a.PacketBytes/16 {
				break
			}
		}
		requests = append(requests, zookeeper.Request{Operation: tree.Operation{Op: tree.Multi, Parts: operations[:count:count]}})
		operations = operations[count:]
	}
	return requests
}

// headerBytes is at least the size on the wire of a request without its parts or its list of paths.
const headerBytes = 32

// partBytes returns at least the size on the wire of an operation within a multi.
func partBytes(o *tree.Operation) int {
	bytes := 17 + len(o.Path)
	if o.Op == tree.Create || o.Op == tree.SetData {
		bytes += 8 + len(o.Data)
	}
	for _, entry := range o.ACL {
		bytes += 12 + len(entry.Identity.Scheme) + len(entry.Identity.ID)
	}
	return bytes
}

// Request returns the expensive request.
func (a *Attack) Request() zookeeper.Request {
	request := zookeeper.Request{Operation: tree.Operation{Op: a.Op}}
	room := a.PacketBytes - headerBytes
	switch a.Op {
	case tree.CountChildren, tree.GetEphemerals:
		request.Operation.Path = "/"
	case zookeeper.SetWatches:
		for round := 0; room >= 4+len(a.target(round)); round++ {
			room -= 4 + len(a.target(round))
			request.WatchRequest.Data = append(request.WatchRequest.Data, a.target(round))
		}
	case zookeeper.SetWatches2:
		for round := range (room - 4) / 8 { // The header has two more lists, and each path takes 8 bytes.
			request.WatchRequest.Exist = append(request.WatchRequest.Exist, shortPath(round))
		}
	case tree.Multi, tree.MultiRead:
		for round := 0; ; round++ {
			parts := a.round(round)
			for i := range parts {
				room -= partBytes(&parts[i])
			}
			if room < 0 || len(parts) == 0 {
				break
			}
			request.Operation.Parts = append(request.Operation.Parts, parts...)
		}
	}
	return request
}

// shortPath returns a path of four bytes, which differs for all numbers below 2^18.
func shortPath(number int) string {
	return string([]byte{'/', '0' + byte(number&63), '0' + byte(number>>6&63), '0' + byte(number>>12&63)})
}

// round returns the parts that a Multi or a MultiRead has for one target.
func (a *Attack) round(number int) (parts []tree.Operation) {
	target := a.target(number)
	if a.Op == tree.MultiRead {
		return []tree.Operation{{Op: tree.GetData, Path: target}, {Op: tree.GetChildren, Path: target}}
	}
	if number >= cmp.Or(a.Targets, 1) && (slices.Contains(a.Steps, DeleteTarget) || slices.Contains(a.Steps, CopyLogins)) {
		return nil
	}
	createAndDelete := func(path string) {
		parts = append(parts, newZnode(path, tree.Persistent), tree.Operation{Op: tree.Delete, Path: path, Version: -1})
	}
	for _, step := range a.Steps {
		switch step {
		case CreateChild:
			parts = append(parts, newZnode(a.newPrefix(number), tree.PersistentSequential))
		case ReplaceChild:
			createAndDelete(target + "/x")
		case ExpandLogins:
			child := tree.Operation{Op: tree.Create, Path: a.newPrefix(number), Flags: tree.PersistentSequential}
			for i := range 16 { // Unknown bits make each ACL differ from the others.
				child.ACL = append(child.ACL, tree.ACL{Permissions: tree.Permissions(16 + number + i), Identity: tree.Identity{Scheme: "auth"}})
			}
			parts = append(parts, child)
		case CopyLogins:
			child := newZnode(a.newPrefix(number), tree.PersistentSequential)
			child.ACL = []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "auth"}}}
			parts = append(parts, child)
		case WriteTarget:
			parts = append(parts, tree.Operation{Op: tree.SetData, Path: target, Version: -1})
		case CheckTarget:
			parts = append(parts, tree.Operation{Op: tree.Check, Path: target, Version: -1})
		case DeleteTarget:
			parts = append(parts, tree.Operation{Op: tree.Delete, Path: target, Version: -1})
		case RecountTree:
			createAndDelete(quotaRoot + "/zookeeper_stats")
		case RecountNothing:
			createAndDelete(quotaRoot + a.Root + "-absent/zookeeper_stats")
		}
	}
	return parts
}

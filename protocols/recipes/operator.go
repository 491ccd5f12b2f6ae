package recipes

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// operatorRecipe returns the definition of the application that plays the operator of the coordination service.
func operatorRecipe() Recipe {
	return Recipe{
		Name: "operator", Summary: "restores and exports the data of the coordination service, and often gives up halfway",
		Parameters: []protocols.Parameter{{Name: zookeeper.ProceduresParameter, Default: "6", Help: "number of procedures that an operator begins"}},
		Types: protocols.Types{
			"recipes.Operator": (*Operator)(nil), "recipes.Host": (*Host)(nil), "recipes.TreeReport": TreeReport{},
		},
		Invariants: procedureInvariants(),
		Notes:      []protocols.NoteKind{treeReported, passwordReceived},
		New: func(env *Environment) protocols.Node {
			env.Require(env.IsZooKeeper, "the application operator needs the protocol zookeeper, zookeeper-paxos or zookeeper-primarybackup")
			return &Operator{
				Session: env.newSession(20 * env.Tick), Tick: env.Tick, Procedures: int(env.Between(zookeeper.ProceduresParameter, 0, 1000)),
			}
		},
	}
}

// Operator is a node that sends the commands of random procedures to the servers' hosts. It repeats a command at
// another server if it gets no result, so commands may be committed twice or late.
type Operator struct {
	// Session is idle. It shows what the procedures do to a client's password.
	Session zookeeper.Session
	// Tick is the length of a tick.
	Tick time.Duration
	// Procedures is the number of procedures to begin.
	Procedures int
	// Begun is the number of those that it has begun.
	Begun int
	// Commands holds the rest of the current procedure.
	Commands []protocols.Command
	// Attempts counts how often the first of them has been sent.
	Attempts int
	// Sent counts all requests.
	Sent uint32
}

// timerCommand fires when an Operator sends its next command. Its random delay is the source of the operator's choices.
var timerCommand = protocols.Timer{Name: "command"}

// commandAttemptsMax is the number of attempts after which an Operator gives a procedure up.
const commandAttemptsMax = 12

// Step handles one event.
func (o *Operator) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		out.SetTimer(timerCommand, 0, 8*o.Tick)
	case protocols.TimerFired:
		if e.Timer == timerCommand {
			o.sendCommand(now, out)
		}
	case protocols.Received:
		if response, ok := e.Message.(ServiceResponse); ok {
			o.onResponse(response)
			return
		}
	}
	password := o.Session.Password
	o.Session.Step(now, event, out)
	if o.Session.Password != password && o.Session.ID != 0 {
		out.Note(protocols.Note{Kind: passwordReceived, Term: uint64(o.Session.ID), Text: strconv.Quote(o.Session.Password)})
	}
}

// request returns the number of the latest request, which tells a Host where the reply goes.
func (o *Operator) request() uint64 { return uint64(o.Session.Self)<<senderShift | uint64(o.Sent) }

func (o *Operator) sendCommand(now time.Duration, out *protocols.Effects) {
	below := func(n int) int {
		hash := fnv.New32a()
		fmt.Fprint(hash, now, n, o.request())
		return int(hash.Sum32()>>8) % n
	}
	if len(o.Commands) == 0 || o.Attempts == commandAttemptsMax {
		if o.Begun == o.Procedures {
			return
		}
		o.Commands = o.drawProcedure(now, below)
		if below(3) == 0 {
			o.Commands = o.Commands[:1+below(60)%len(o.Commands)]
		}
		o.Attempts = 0
		o.Begun++
	}
	o.Attempts++
	o.Sent++
	servers := o.Session.Servers
	out.Send(servers[int(o.Sent)%len(servers)], ServiceRequest{Request: o.request(), Command: o.Commands[0]})
	out.SetTimer(timerCommand, o.Tick/10, 4*o.Tick)
}

// onResponse moves on to the next command if the latest has been executed.
func (o *Operator) onResponse(response ServiceResponse) {
	if response.Request != o.request() || response.Refusal != "" || o.Attempts == 0 {
		return
	}
	export, _ := o.Commands[0].(tree.Export)
	status, _ := response.Result.(tree.ExportStatus)
	if awaitsClients := export.Stage == tree.Frozen && status.Stage == tree.Preparing; !awaitsClients {
		o.Commands = o.Commands[1:]
		o.Attempts = 0
	}
}

// drawProcedure returns the commands of a procedure. A restore needs an empty tree, so it usually comes first.
func (o *Operator) drawProcedure(now time.Duration, below func(int) int) []protocols.Command {
	id := uint64(now)<<8 | uint64(o.Session.Self)
	name := strconv.FormatUint(id, 16)
	kind := below(8)
	switch {
	case kind == 0, o.Begun == 0 && below(2) == 0:
		head := restore.Head{ID: name, Floor: tree.RestoreFloor(0, 0, max(0, int64(now)))}
		var parts []protocols.Command
		znodes := subtree(loadedRoot, name)
		for i := range znodes {
			entries, err := tree.AppendZnode(nil, &znodes[i])
			protocols.Assert(err == nil, "the znodes of a simulated backup are valid")
			parts = append(parts, restore.Part{Head: head, Number: i + 1, IsLast: i == len(znodes)-1, Entries: string(entries)})
		}
		return parts
	case kind <= 3:
		var commands []protocols.Command
		for attempt := range uint64(1 + below(3)) { // The operator may try again, with another moment or other choices.
			redraw := func(n int) int { return below(n*(2+int(attempt))) % n }
			commands = append(commands, drawUndo(id+attempt<<56, now, name, redraw)...)
		}
		return commands
	case kind <= 6:
		return []protocols.Command{
			tree.Export{Stage: tree.Preparing, ChecksPaths: true},
			tree.Export{Stage: tree.Frozen, Force: below(5) == 0, RefusesTTLs: true, ChecksPaths: true},
			tree.Export{Stage: tree.NotExporting},
		}
	}
	second := uint64(o.Begun)
	return []protocols.Command{
		tree.RecordLogin{Client: strconv.Itoa(below(2)), Time: second, Hash: "login", Nonce: name, ValidFrom: second},
		tree.LimitSessions{Max: 100 * below(5)},
		tree.Mark{Name: name},
	}
}

// drawUndo returns the commands that bring a version of undoneRoot back. The entries of its queue, and in every second
// version all its znodes, have the names of other versions' znodes without being those.
func drawUndo(id uint64, now time.Duration, version string, below func(int) int) []protocols.Command {
	created := now.Milliseconds()
	znodes := subtree(undoneRoot, version)
	znodes[1].Container = below(5) == 0
	reader := tree.ACL{Permissions: tree.Read, Identity: tree.Identity{Scheme: "ip", ID: "10.0.0." + strconv.Itoa(below(2))}}
	guarded := tree.Znode{Path: undoneRoot + "/guarded", ACL: [][]tree.ACL{nil, {reader}, {reader}}[below(3)]}
	if below(7) < 2 { // The undo then takes two steps, and occupies a thin link for long.
		guarded.Data = strings.Repeat("x", tree.GraftBytesMax)
	}
	jobs := 1 + below(6)
	znodes = append(znodes, guarded, tree.Znode{Path: undoneQueue, Creates: int32(jobs)})
	for i := range znodes {
		znodes[i].Ctime = created % 2 * created
	}
	for i := range jobs {
		path := fmt.Sprintf("%s/job-%010d", undoneQueue, i)
		znodes = append(znodes, tree.Znode{Path: path, Data: fmt.Sprint(version, "/", i), Ctime: created}, tree.Znode{Path: path + "/input", Ctime: created})
	}
	znodes = append(znodes, tree.Znode{Path: "/"})
	if below(9) == 0 { // The first expires, and the second is as damage may leave one in a salvaged backup.
		znodes = append(znodes, tree.Znode{Path: undoneRoot + "/lease", TTL: 5000}, tree.Znode{Path: undoneRoot + "//"})
	}
	if quota := "/zookeeper/quota" + undoneRoot; below(4) == 0 {
		znodes = append(znodes, tree.Znode{Path: "/zookeeper"}, tree.Znode{Path: "/zookeeper/quota"}, tree.Znode{Path: quota},
			tree.Znode{Path: quota + "/zookeeper_limits", Data: "count=1000,bytes=-1"}, tree.Znode{Path: quota + "/zookeeper_stats", Data: "count=0,bytes=0"})
	}
	all := []string{undoneRoot}
	choices := []tree.Choices{{}, {}, {Overwrite: all}, {Keep: all}}[below(8)/2]
	return []protocols.Command{
		tree.StageGraft{ID: id, Root: undoneRoot, Part: 1, Nodes: znodes[:2], SparesNewer: true, Choices: choices},
		tree.StageGraft{ID: id, Root: undoneRoot, Part: 2, Last: true, Nodes: znodes[2:]},
		tree.AdvanceGraft{Time: created},
	}
}

// undoneQueue collects the jobs of all versions of undoneRoot. Nobody consumes them.
const undoneQueue = undoneRoot + "/queue"

// These are the roots of the subtrees that procedures bring. No client changes them.
const (
	loadedRoot = "/loaded"
	undoneRoot = "/undone"
)

// subtree returns the znodes of one version of such a subtree. The data of each is that version.
func subtree(root, version string) (znodes []tree.Znode) {
	for _, path := range []string{"", "/a", "/b", "/a/c"} {
		znodes = append(znodes, tree.Znode{Path: root + path, Data: version})
	}
	return znodes
}

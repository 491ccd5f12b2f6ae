package spec

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// Program describes an external program that speaks Maelstrom's protocol, which a scenario's nodes
// run in place of a built-in protocol. A scenario file gives it as a mapping under the key
// `protocol`.
type Program struct {
	// Path names the program's file: a WebAssembly module for WASI, or a native executable, whose
	// runs are not deterministic. A relative path starts at the scenario's folder. The name
	// quorumlab:server stands for the real server, which needs `disk` and `streams`.
	Path string `yaml:"program"`
	// Workload names the Maelstrom workload that the program serves; `quorumlab help run` lists the
	// names. Default lin-kv.
	Workload string `yaml:"workload" as:"name"`
	// Topology selects the neighbours that nodes are given in the broadcast workload. Default grid.
	Topology string `yaml:"topology" as:"grid|line|total|tree|tree2|tree3|tree4"`
	// Settle is how long the nodes may take to converge on a set or counter after the last fault
	// and update. Default 10s.
	Settle time.Duration `yaml:"settle"`
	// TimeLimit is the time after which clients no longer start the operations that were due before
	// it, so that slow replies do not delay the final requests. The run then ends as soon as
	// those have been answered. Default: no limit.
	TimeLimit time.Duration `yaml:"time-limit,omitempty"`
	// MaxTxnLength is the largest number of reads and writes in a random transaction. Default 4.
	MaxTxnLength int `yaml:"max-txn-length,omitempty" above0:"a length"`
	// MaxWritesPerKey is how often random transactions write a key before a new key replaces it.
	// Default 16.
	MaxWritesPerKey int `yaml:"max-writes-per-key,omitempty" above0:"a count"`
	// Allow lists anomalies that do not violate the expected isolation levels; `quorumlab linearize --help` has their names.
	Allow []string `yaml:"allow,omitempty"`
	// Forbid lists further anomalies that violate those levels.
	Forbid []string `yaml:"forbid,omitempty"`
	// Settings is passed to the program as the field `settings` of the message `init`.
	Settings map[string]string `yaml:"settings,omitempty"`
	// Log shows the program's standard error in the steps of the run. Default false.
	Log bool `yaml:"log"`
	// Disk gives each node the folder /data, whose files outlast a crash as far as they were synced.
	// Default false.
	Disk bool `yaml:"disk,omitempty"`
	// Streams lets the nodes connect to each other as with TCP, and makes all links streams. Default
	// false.
	Streams bool `yaml:"streams,omitempty"`
	// Consensus says that the program reports its leaders and the log entries that it applies, as
	// package protocols/external describes. Faults can then aim at the leader, and agreement is
	// checked. Default false.
	Consensus bool `yaml:"consensus,omitempty"`
	// Reconfigure says that the program takes requests to change its members and to transfer
	// leadership. It needs `consensus`. Default false.
	Reconfigure bool `yaml:"reconfigure,omitempty"`
	// Raft says that the program is a Raft which reports its `state`, so that Raft's own invariants are checked. It
	// implies `consensus` and `majority`. Default false.
	Raft bool `yaml:"raft,omitempty"`
	// Majority says that any majority of the nodes must make progress. A swarm may then leave the others down or cut
	// off for good. Without `consensus`, faults aim at the node that behaves like a leader, and Raft's invariants are
	// checked on whatever `state` the program reports. Default false: progress is required only if all nodes are healthy.
	Majority bool `yaml:"majority,omitempty"`
	// NoServices turns off lin-kv and the other services. A node that sends a message to one is halted. Default false.
	NoServices bool `yaml:"no-services,omitempty"`
	// MemoryMiB limits the memory of each process. It is at most 256. Default 256, or 1024 for a native executable.
	MemoryMiB int `yaml:"memory-mib,omitempty" above0:"a size"`
}

// IsMaelstromNode reports whether the program is tested as in Maelstrom, where all nodes start
// together and talk by messages. Otherwise it is a server that starts by itself.
func (p *Program) IsMaelstromNode() bool { return !p.Streams && !p.Consensus }

// PresumesLeader reports whether the lab infers the program's leader from its messages, so that faults can aim at it.
func (p *Program) PresumesLeader() bool { return p.Majority && p.IsMaelstromNode() }

// Supports reports whether the program's disk can have a fault. The lab does not know the format
// of a program's files, so it cannot damage a chosen part of them.
func (p *Program) Supports(f DiskFault) bool {
	return p.Disk && (f.Slow != nil || f.Hung || f.Full || f.FailFsync || f.ReplacesDisk())
}

// EffectiveCrash returns c without the options that have no effect on the program, which may be nil.
// The files of a program lose writes only in a power failure.
func (p *Program) EffectiveCrash(c Crash) Crash {
	if p != nil && p.Disk && !c.Power {
		c.Keep, c.Torn = KeepAll, false
	}
	return c
}

// needsPower is the hint for a crash that should lose a program's writes, but is no power failure.
const needsPower = "the files of a program lose writes only in a power failure: use `crash` with `power: true`"

// onlyProgramsArePreempted is the problem with the fault `preempt` in a scenario of a built-in protocol.
const onlyProgramsArePreempted = "only a program has goroutines to preempt"

// maxMemoryMiB is the highest limit on a program's memory.
const maxMemoryMiB = guest.MaxMemory >> 20

// needsDisk is the hint for a disk fault in a scenario whose program has no disk.
const needsDisk = "give the program a disk with `disk: true` under `protocol`, or with --disk"

// validateProgramFault reports an error if the run's nodes are a program that cannot have the given
// fault. t is the fault's YAML.
func (d *decoder) validateProgramFault(t *tree, action Action) {
	p := d.run.Program
	crash, isCrash := action.(Crash)
	if core, isCore := action.(Core); isCore && core.Crash {
		crash, isCrash = Crash{Keep: core.Keep}, true
	}
	effective := p.EffectiveCrash(crash)
	switch disk, isDisk := action.(DiskFault); {
	case p == nil:
	case !p.Disk && (isDisk || crash.OnFsync > 0):
		d.report(t.position, "the program has no disk", needsDisk)
	case isCrash && crash.Keep != effective.Keep && t.entry("keep") != nil:
		d.report(t.at("keep"), "`keep` has no effect without `power`", needsPower)
	case crash.Torn != effective.Torn:
		d.report(t.at("torn"), "`torn` has no effect without `power`", needsPower)
	case isDisk && !p.Supports(disk):
		d.report(t.position, "a program's disk cannot have this fault", "it can have slow, hung, full, fail-fsync, lost and older")
	}
}

// EffectiveFault is EffectiveCrash for any action that crashes nodes. It returns other actions as they are.
func (p *Program) EffectiveFault(action Action) Action {
	switch a := action.(type) {
	case Crash:
		return p.EffectiveCrash(a)
	case Core:
		if a.Crash {
			a.Keep = p.EffectiveCrash(Crash{Keep: a.Keep}).Keep
		}
		return a
	}
	return action
}

// FinalRequestLead returns how long before the end of a run the clients send their final requests.
// A test with a time limit gives them Maelstrom's whole timeout, but ends once they are answered.
func (p *Program) FinalRequestLead() time.Duration {
	if p.TimeLimit > 0 {
		return 5 * time.Second
	}
	return time.Second
}

// asProtocol is the value of the struct tag `as` for the YAML key that takes either a protocol's
// name or a mapping that describes an external program.
const asProtocol = "protocol"

// decodeProgram decodes, from the YAML node t, the description of the external program that the
// run's nodes execute. If the scenario has no workload, it adds a random one at 10 operations per
// second.
func (d *decoder) decodeProgram(t *tree) {
	if d.vocabulary.Programs == nil {
		d.report(t.position, "this lab cannot run a program", notLinked)
		return
	}
	p := &Program{Workload: workloads.Registers, Topology: "grid", Settle: 10 * time.Second}
	d.decodeStructs(t, p)
	if p.Path == "" {
		d.fail(t.position, "no `program`", "the key \"program\" with the name of a file", "")
	}
	if known := workloads.Names(); !slices.Contains(known, p.Workload) {
		d.failUnknown(t.at("workload"), "workload", p.Workload, slices.Sorted(slices.Values(known)))
		p.Workload = workloads.Registers
	}
	if guest.IsBuiltin(p.Path) && (!p.Disk || !p.Streams || p.Workload != workloads.Registers) {
		d.report(t.position, p.Path+" needs a disk, streams and the workload "+workloads.Registers,
			"write `protocol: {program: \""+p.Path+"\", disk: true, streams: true}`")
	}
	for key, names := range [][]string{p.Allow, p.Forbid} {
		key := []string{"allow", "forbid"}[key]
		if _, err := history.ParseAnomalies(names); err != nil {
			d.report(t.at(key), err.Error(), "")
		} else if len(names) > 0 && workloads.ByName(p.Workload).Model == nil {
			d.report(t.at(key), "`"+key+"` applies to transactions, which the workload "+p.Workload+" does not have", "")
		}
	}
	if p.Raft {
		p.Consensus, p.Majority = true, true
	}
	if p.MemoryMiB > maxMemoryMiB {
		d.fail(t.at("memory-mib"), strconv.Itoa(p.MemoryMiB), "at most "+strconv.Itoa(maxMemoryMiB), "")
	}
	if p.Reconfigure && !p.Consensus {
		d.report(t.at("reconfigure"), "`reconfigure` needs to know the leader", "add `consensus: true`")
	}
	d.protocol = d.vocabulary.Programs.Describe(p, &d.run.Cluster)
	d.run.Program, d.run.Subject, d.run.Protocol = p, d.vocabulary.Programs, d.protocol.Name
	for _, key := range []string{"applications", "parameters", "initial"} {
		if given := child(d.document, key); given != nil && len(given.entries) > 0 {
			d.report(given.position, "`"+key+"` is not allowed with an external program", "")
		}
	}
	if d.document.entry("workload") == nil {
		usual, _ := parseOverride("workload.random.rate=10/s") // This constant override cannot fail.
		usual.set(d.document, usual.path)
	}
}

// validateBuiltinSettings reports the settings of a built-in program that are unknown or invalid, among
// them the parameters of its protocol. The program would refuse them too, but only by failing to
// start in the run, which a sweep would report as a bug. The cluster must have been decoded.
func (d *decoder) validateBuiltinSettings(program *BuiltinProgram) {
	given := child(child(d.document, "protocol"), "settings")
	if given == nil {
		return
	}
	protocol, config, err := program.Configure(d.run.Program.Settings, d.run.Cluster.IDs())
	if wrong, ok := errors.AsType[*protocols.ParameterError](err); ok {
		d.fail(given.at(wrong.Name), "the setting "+wrong.Name+" as "+quote(wrong.Value), wrong.Must, "")
		return
	}
	known := program.Keys(protocol.Name)
	for _, e := range given.entries {
		if slices.Contains(known, e.key) {
			continue
		}
		hint := didYouMean(e.key, known)
		for _, name := range slices.Backward(program.Protocols) {
			other := program.Keys(name)
			if slices.Contains(other, e.key) {
				hint = e.key + " is a parameter of the protocol " + name
			} else if hint == "" {
				hint = didYouMean(e.key, other)
			}
		}
		d.fail(e.position, "the unknown parameter "+quote(e.key), "a setting of the server or a parameter of "+protocol.Name+": "+joinNames(known), hint)
	}
	d.validateChoices(protocol, given)
	d.validateConfig(protocol, config, given)
}

// defaultWorkloadEnd returns the default time at which clients stop issuing random operations. That
// is usually the end of the run. It is earlier if the nodes are an external, Maelstrom-style
// program that needs time to converge before its final state is read.
func (d *decoder) defaultWorkloadEnd() time.Duration {
	p := d.run.Program
	if p == nil {
		return d.run.Until
	}
	w := workloads.ByName(p.Workload)
	// The last updates get a second to be acknowledged.
	if end := d.run.Until - p.FinalRequestLead() - p.Settle - time.Second; w.FinalRequests != nil && end > 0 {
		return end
	}
	return d.run.Until
}

// validateProgramWorkload checks that a run's workload suits its nodes. If the nodes are an
// external program that speaks Maelstrom's protocol, it reports the operations and clients that the
// program cannot serve. Otherwise it reports any Maelstrom requests. It must be called before the
// explicitly listed operations are sorted by time, so that errors point to the right lines.
func (d *decoder) validateProgramWorkload() {
	p := d.run.Program
	registers := p != nil && p.Workload == workloads.Registers
	for i, o := range d.run.Script {
		switch where := d.workloadSection("script").items[i].position; {
		case p == nil && o.Kind == Request && d.protocol.Name != "":
			d.fail(where, "a `request`", "another kind of operation", "requests are for a program: `protocol: {program: node.wasm}`")
		case p == nil, o.Kind == Request, o.Kind == "":
		case !registers:
			d.fail(where, "a "+string(o.Kind)+" in the workload "+p.Workload, "a `request`", "for example `request: {type: read}`")
		case o.Kind != Read && o.Kind != Write && (o.Kind != CAS || o.Absent):
			d.fail(where, "an operation that lin-kv does not have", "a read, a write, or a cas with `from`", "")
		}
	}
	for i, g := range d.run.Random {
		for _, w := range g.Mix {
			switch where := d.items(d.workloadSection("random"), true)[i].at("mix"); {
			case w.Kind == Read, w.Kind == Write, w.Kind == CAS && registers, p == nil && w.Kind != Request:
			case p == nil:
				d.fail(where, "random requests", "other kinds of operation", "")
			default:
				d.fail(where, "random "+w.Kind.Plural()+" in the workload "+p.Workload, "read and write, and cas in lin-kv",
					"`write` stands for whatever the workload does besides reading")
			}
		}
	}
	if p == nil {
		return
	}
	if slices.ContainsFunc(d.run.Clients, func(c Client) bool { return len(c.Nodes) > 1 }) {
		d.fail(d.document.at("clients"), "a client that asks several nodes", "one node for each", "a program cannot tell a repeated request from a new one")
	}
	if at := slices.IndexFunc(d.run.Cluster.Names(), maelstrom.IsReservedName); at >= 0 {
		d.fail(d.document.at("cluster", "nodes"), "the node name "+quote(d.run.Cluster.Nodes[at].Name), "a name that no client or service has", "")
	}
}

// addFinalReaders adds a client at each node that has none, if the workload of the run's program ends
// with final requests. These clients send only those requests. Without them, a node that never gets
// an update would go unnoticed. It must be called after the generators have chosen their clients.
func (d *decoder) addFinalReaders() {
	run := d.run
	if run.Program == nil || len(run.Random) == 0 || len(run.Clients) == 0 || workloads.ByName(run.Program.Workload).FinalRequests == nil {
		return
	}
	for i, node := range run.Cluster.Nodes {
		home := []protocols.NodeID{protocols.NodeID(i + 1)}
		if slices.ContainsFunc(run.Clients, func(c Client) bool { return slices.Equal(c.Nodes, home) }) {
			continue
		}
		number := len(run.Clients) + 1
		reader := Client{ID: protocols.ClientID(number), Nodes: home, Side: node.Name, Timeout: run.Clients[0].Timeout}
		for ; reader.Name == "" || slices.ContainsFunc(run.Clients, func(c Client) bool { return c.Name == reader.Name }); number++ {
			reader.Name = "c" + strconv.Itoa(number)
		}
		run.Clients = append(run.Clients, reader)
	}
}

// Body is the body of a Maelstrom message that a client sends to an external program. A scenario
// file gives it as a YAML mapping. It is stored as compact JSON, so that a re-encoded scenario
// sends the same bytes.
type Body string

// decode reads the body of a request to an external program from the YAML mapping t, and stores it
// as compact JSON. The body must have a `type` and no `msg_id`.
func (b *Body) decode(d *decoder, t *tree) {
	if !d.requireMapping(t) {
		return
	}
	if kind := child(t, "type"); kind == nil || kind.kind != kindText || t.entry("msg_id") != nil {
		d.fail(t.position, "a request without a `type`, or with a `msg_id`", "a body such as {type: broadcast, message: 7}", "")
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, []byte(t.render())) // render always returns valid JSON.
	*b = Body(compact.String())
}

// encode returns a YAML node that is printed as exactly the JSON text of b, the body of a client's
// request.
func (b *Body) encode(encoder) *tree {
	return &tree{kind: kindNumber, text: string(*b)} // A number's text is rendered without quotes.
}

// resolveProgramPaths rewrites the relative paths of external programs in root, a scenario's YAML,
// by prefixing the folder of the scenario's file. The paths then remain valid when the scenario is
// copied into a trace.
func resolveProgramPaths(root *tree, file string) {
	sections := []*tree{root}
	if runs := child(root, "runs"); runs != nil {
		for _, run := range runs.entries {
			sections = append(sections, run.value)
		}
	}
	for _, section := range sections {
		if protocol := child(section, "protocol"); protocol != nil {
			if path := child(protocol, "program"); path != nil && path.kind == kindText && !guest.IsBuiltin(path.text) && !filepath.IsAbs(path.text) && filepath.Dir(file) != "." {
				path.text = filepath.Join(filepath.Dir(file), path.text)
			}
		}
	}
}

// forDocument returns o as it applies to root, the YAML of a scenario. If the nodes are a built-in program,
// the paths `protocol` and `parameters.NAME` refer to the protocol that it runs, and so
// stand for its settings.
func (o override) forDocument(root *tree) override {
	protocol := child(root, "protocol")
	if protocol == nil {
		return o
	}
	program := child(protocol, "program")
	isParameter := len(o.path) == 2 && o.path[0] == "parameters"
	isProtocolName := slices.Equal(o.path, []string{"protocol"}) && o.value.kind != kindMapping
	if program != nil && guest.IsBuiltin(program.text) && (isParameter || isProtocolName) {
		o.path = []string{"protocol", "settings", o.path[len(o.path)-1]}
	}
	return o
}

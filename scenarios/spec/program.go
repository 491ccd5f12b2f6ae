package spec

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/external"
)

// Program is written in the place of a protocol's name: the nodes run a program that speaks
// Maelstrom's protocol.
type Program struct {
	// The program: WebAssembly for WASI, or an executable, whose runs are not deterministic. A
	// relative path begins in the folder of the scenario.
	Path string `yaml:"program"`
	// The workload of Maelstrom that it serves; `quorumlab help run` lists them. Default lin-kv.
	Workload string `yaml:"workload" as:"name"`
	// The neighbours that nodes are told of in the workload broadcast. Default grid.
	Topology string `yaml:"topology" as:"grid|line|total|tree"`
	// How long nodes may take to agree on a set or a counter, once faults and changes are over. Default 10s.
	Settle time.Duration `yaml:"settle"`
	// Whether the steps show what the program writes on standard error. Default false.
	Log bool `yaml:"log"`
}

// FinalRequestLead is how long before the end of a run clients make their final requests to a program.
const FinalRequestLead = time.Second

// asProtocol is the syntax of a protocol's name, or a Program.
const asProtocol = "protocol"

// findProgram reads the run's program. Clients that are given nothing to do get a random workload.
func (d *decoder) findProgram(t *tree) {
	p := &Program{Workload: workloads.Registers, Topology: "grid", Settle: 10 * time.Second}
	d.structure(t, p)
	if p.Path == "" {
		d.fail(t.place, "no `program`", "the key \"program\" with the name of a file", "")
	}
	if known := workloads.Names(); !slices.Contains(known, p.Workload) {
		d.unknown(t.at("workload"), "workload", p.Workload, slices.Sorted(slices.Values(known)))
		p.Workload = workloads.Registers
	}
	d.protocol = external.Description()
	d.run.Program, d.run.Protocol = p, d.protocol.Name
	for _, key := range []string{"applications", "parameters", "initial"} {
		if given := child(d.document, key); given != nil && len(given.entries) > 0 {
			d.fail(given.place, "`"+key+"` beside a program", "none", "")
		}
	}
	if d.document.entry("workload") == nil {
		usual, _ := parseOverride("workload.random.rate=10/s") // it is valid
		usual.set(d.document, usual.path)
	}
}

// busyUntil returns when random operations end unless the scenario says otherwise: with the run,
// or early enough for a program's nodes to agree before the final requests.
func (d *decoder) busyUntil() time.Duration {
	p := d.run.Program
	if p != nil && workloads.ByName(p.Workload).FinalRequests != nil && d.run.Until > p.Settle+2*FinalRequestLead {
		return d.run.Until - p.Settle - 2*FinalRequestLead
	}
	return d.run.Until
}

// checkProgram checks that clients ask only what the nodes of the run understand. Script is
// still in the order of the document.
func (d *decoder) checkProgram() {
	p := d.run.Program
	registers := p != nil && p.Workload == workloads.Registers
	for i, o := range d.run.Script {
		switch where := d.workload("script").items[i].place; {
		case p == nil && o.Kind == Request:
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
			switch where := d.items(d.workload("random"), true)[i].at("mix"); {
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
	if at := slices.IndexFunc(d.run.Cluster.Names(), external.Reserved); at >= 0 {
		d.fail(d.document.at("cluster", "nodes"), "the node name "+quote(d.run.Cluster.Nodes[at].Name), "a name that no client or service has", "")
	}
}

// Body is the body of a message to a program: a mapping in the document, and in an Operation
// JSON without blanks, so that a rendered scenario sends the same bytes.
type Body string

func (b *Body) decode(d *decoder, t *tree) {
	if !d.isMapping(t) {
		return
	}
	if kind := child(t, "type"); kind == nil || kind.kind != kindText || t.entry("msg_id") != nil {
		d.fail(t.place, "a request without a `type`, or with a `msg_id`", "a body such as {type: broadcast, message: 7}", "")
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, []byte(t.render())) // it is JSON
	*b = Body(compact.String())
}

func (b *Body) encode(encoder) *tree {
	return &tree{kind: kindNumber, text: string(*b)} // which is rendered as it is
}

// anchorPrograms resolves relative program paths against the file's folder, so that they
// also work in a trace, which embeds the document.
func anchorPrograms(root *tree, file string) {
	sections := []*tree{root}
	if runs := child(root, "runs"); runs != nil {
		for _, run := range runs.entries {
			sections = append(sections, run.value)
		}
	}
	for _, section := range sections {
		if protocol := child(section, "protocol"); protocol != nil {
			if path := child(protocol, "program"); path != nil && path.kind == kindText && !filepath.IsAbs(path.text) && filepath.Dir(file) != "." {
				path.text = filepath.Join(filepath.Dir(file), path.text)
			}
		}
	}
}

package realnode

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// A Folder is all that is readable in the data folder of a stopped node, including the files named *.damaged.
//
// It gives a backup and never a repaired folder, because nothing shows which promises a damaged one has lost,
// and a node must not vote without them.
type Folder struct {
	// Identity is what the folder says. The parameters that it does not fix have the server's defaults.
	Identity
	// Dir is the folder's path.
	Dir string
	// Label identifies the cluster and its nodes.
	Label bootstrap.Label
	// Damage describes each file that has unreadable parts.
	Damage []string
	// Readings holds the ways to put the files together, the likeliest first. Their disks are as the protocol's node gets them.
	Readings []wal.Reading
}

// TypesFile is the file in which package replica describes the types of a folder's state machine.
const TypesFile = "types.json"

var storedIdentity = regexp.MustCompile(`(?s)^(.*?) node (\d+), (\S+)(.*)$`)

// ReadFolder reads a folder and changes nothing. logDir is the folder of its log, or "" if the log is in dir or where dir
// says. The error wraps wal.ErrInUse if the node is running.
func ReadFolder(dir, logDir string, findProtocol func(name string) (protocols.Protocol, error)) (*Folder, error) {
	f := &Folder{Dir: dir}
	stored, err := wal.ReadIdentity(dir)
	if err != nil {
		return nil, err
	}
	if err := f.parseIdentity(stored, findProtocol); err != nil {
		return nil, fmt.Errorf("data folder %s: %w", dir, err)
	}
	options, err := f.DiskOptions()
	if err != nil {
		return nil, err
	}
	options.Identity, options.LogDir, options.IsProvisional = stored, logDir, nil
	options.OnDamage = func(file, problem string) {
		if text := file + " " + problem; !slices.Contains(f.Damage, text) {
			f.Damage = append(f.Damage, text)
		}
	}
	if f.Readings, err = wal.Salvage(dir, options); err != nil {
		return nil, err
	}
	if f.Label, _ = f.Readings[0].Label.(bootstrap.Label); !f.Label.Complete {
		return nil, fmt.Errorf("data folder %s: its node has never been part of a cluster, so %w", dir, wal.ErrNoData)
	}
	for i := range f.Readings {
		disk := &f.Readings[i].Disk
		disk.Label, disk.Serial = nil, f.Label.ReplacementSerial(f.ID)
	}
	return f, nil
}

// SplitIdentity reverses what DiskOptions does to an Identity. The result's protocol has only its name, and settings
// holds the fixed ones. All are zero if the text has another form.
func SplitIdentity(stored string) (identity Identity, settings string) {
	match := storedIdentity.FindStringSubmatch(stored)
	if match == nil {
		return identity, ""
	}
	id, _ := strconv.ParseUint(match[2], 10, 16)
	return Identity{Protocol: protocols.Protocol{Name: match[3]}, Cluster: match[1], ID: protocols.NodeID(id)}, strings.TrimPrefix(match[4], " ")
}

func (f *Folder) parseIdentity(stored string, findProtocol func(string) (protocols.Protocol, error)) error {
	identity, settings := SplitIdentity(stored)
	protocol, err := findProtocol(identity.Protocol.Name)
	if err != nil {
		return err
	}
	identity.Protocol = protocol
	f.Identity = identity
	values, last := map[string]string{}, ""
	maps.Copy(values, protocol.ServerDefaults)
	for _, p := range protocol.Parameters {
		if p.Fixed { // The text leaves out some defaults.
			values[p.Name] = p.Default
		}
	}
	for word := range strings.SplitSeq(settings, " ") {
		name, value, isSetting := strings.Cut(word, "=")
		if isSetting && (name == "tick" || slices.ContainsFunc(protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == name })) {
			values[name], last = value, name
		} else if last != "" {
			values[last] += " " + word
		}
	}
	tick, _ := time.ParseDuration(values["tick"])
	delete(values, "tick")
	f.Tick = cmp.Or(tick, 100*time.Millisecond)
	f.Parameters, err = protocols.ParameterValues(protocol, values)
	return err
}

// NewNode returns the folder's node, with the given state machine and before its recovery.
func (f *Folder) NewNode(machine protocols.StateMachine) (protocols.Node, error) {
	nodes := slices.Concat(f.Label.Nodes, f.Label.Members(), []protocols.NodeID{f.ID})
	slices.Sort(nodes)
	return f.Protocol.New(protocols.Config{
		Self: f.ID, Nodes: slices.Compact(nodes), Members: f.Label.Members(), Machine: machine, Tick: f.Tick, Parameters: f.Parameters,
	})
}

// Recover returns the copy of the best reading that the node accepts. revisionOf gives its Revision.
func (f *Folder) Recover(newMachine func() protocols.StateMachine, revisionOf func(*Copy) uint64) (Copy, error) {
	var copies []Copy
	var refusal error
	for _, reading := range f.Readings {
		node, err := f.recoverNode(newMachine(), reading.Disk)
		if err != nil {
			refusal = cmp.Or(refusal, err)
			continue
		}
		c := Capture(node)
		c.log, _ = protocols.As[protocols.UncommittedLog](node)
		if log, isMatching := c.log.(protocols.MatchingLog); isMatching {
			c.ids = log.EntryIDs()
		}
		c.isEndUnknown = reading.IsEndUnknown
		c.IsDamaged, c.IsUnverified, c.Revision = c.IsDamaged || reading.IsEndUnknown, reading.IsUnverified, revisionOf(&c)
		copies = append(copies, c)
	}
	if len(copies) == 0 {
		return Copy{}, fmt.Errorf("data folder %s: %w\n  hint: keep it, and use the folder of another node, or a backup", f.Dir, refusal)
	}
	return copies[choose(copies)], nil
}

// recoverNode returns a node that has recovered the given disk. None of its effects is performed.
func (f *Folder) recoverNode(machine protocols.StateMachine, disk protocols.Disk) (node protocols.Node, err error) {
	if disk.SnapshotDamaged && disk.First <= 1 {
		return nil, errors.New("the snapshot is damaged; if the node stopped while it wrote its first one, try a copy of the folder without that file")
	} else if disk.SnapshotDamaged {
		return nil, errors.New("the snapshot is damaged or missing, and the log holds only the writes since")
	}
	if node, err = f.NewNode(machine); err != nil {
		return nil, err
	}
	defer func() { // A snapshot that fails its checksum may hold anything.
		if r := recover(); r != nil {
			err = fmt.Errorf("what is readable cannot be loaded: %v", r)
		}
	}()
	var effects protocols.Effects
	node.Step(0, protocols.Recovered{Disk: disk}, &effects)
	for _, effect := range effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Halted {
			return nil, fmt.Errorf("what is readable cannot be loaded: %s", note.Text)
		}
	}
	return node, nil
}

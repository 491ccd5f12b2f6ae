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
	"quorumlab/protocols/kv"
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
// says. corrections is as in wal.Options. The error wraps wal.ErrInUse if the node is running.
func ReadFolder(dir, logDir string, corrections map[[2]string]bool, findProtocol func(name string) (protocols.Protocol, error)) (*Folder, error) {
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
	options.Identity, options.LogDir, options.IsProvisional, options.Corrections = stored, logDir, nil, corrections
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

// Recover returns the copy of the best reading that the node accepts. revisionOf gives its Revision. If the snapshot is lost,
// the copy has only the log.
func (f *Folder) Recover(newMachine func() protocols.StateMachine, revisionOf func(*Copy) uint64) (Copy, error) {
	readings := f.Readings
	if logOnly := readings[0]; logOnly.IsUnverified {
		logOnly.Snapshot, logOnly.SnapshotDamaged, logOnly.IsUnverified = nil, true, false
		readings = append(slices.Clip(readings), logOnly)
	}
	var copies []Copy
	var refusal error
	for _, reading := range readings {
		if c, err := f.recoverReading(reading, newMachine(), revisionOf); err == nil {
			copies = append(copies, c)
		} else {
			refusal = cmp.Or(refusal, err)
		}
	}
	if len(copies) == 0 {
		return Copy{}, fmt.Errorf("data folder %s: %w\n  hint: keep it, and use the folder of another node, or a backup", f.Dir, refusal)
	}
	last := copies[len(copies)-1]
	if !last.LacksSnapshot || len(copies) == 1 {
		return copies[choose(copies)], nil
	}
	best := copies[choose(copies[:len(copies)-1])]
	best.logOnly = &last
	return best, nil
}

// WithSuspects returns the folder as it would be if its damaged records were what they decode to, or nil if none does.
// That shows which data they are about. It must not be taken for the data.
func (f *Folder) WithSuspects() *Folder {
	reading := f.Readings[0]
	reading.Log = slices.Clone(reading.Log)
	reading.Damaged = slices.DeleteFunc(slices.Clone(reading.Damaged), func(index uint64) bool {
		reading.Log[index-reading.First] = reading.Suspects[index]
		return reading.Suspects[index] != nil
	})
	if len(reading.Damaged) == len(f.Readings[0].Damaged) {
		return nil
	}
	suspected := *f
	reading.IsUnverified = true
	suspected.Readings = []wal.Reading{reading}
	return &suspected
}

// recoverReading returns the copy of a node that has recovered a reading. None of the node's effects is performed.
func (f *Folder) recoverReading(reading wal.Reading, machine protocols.StateMachine, revisionOf func(*Copy) uint64) (c Copy, err error) {
	node, err := f.NewNode(machine)
	if err != nil {
		return c, err
	}
	isLoaded := false
	defer func() { // A snapshot that fails its checksum may hold anything.
		if isLoaded && !reading.IsUnverified {
			return
		} else if r := recover(); r != nil {
			err = fmt.Errorf("what is readable cannot be loaded: %v", r)
		}
	}()
	var effects protocols.Effects
	node.Step(0, protocols.Recovered{Disk: reading.Disk}, &effects)
	for _, effect := range effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Halted {
			return c, fmt.Errorf("what is readable cannot be loaded: %s", note.Text)
		}
	}
	c, isLoaded = Capture(node), true
	c.log, _ = protocols.As[protocols.UncommittedLog](node)
	if _, hasSlots := c.log.(slotLog); reading.SnapshotDamaged && c.ids == nil && !hasSlots {
		return c, errors.New("the snapshot is damaged or missing, and the log holds only the writes since")
	}
	if validator, ok := machine.(kv.SnapshotValidator); ok && reading.IsUnverified {
		if err := validator.ValidateSnapshot(c.Snapshot); err != nil {
			return c, fmt.Errorf("the snapshot is damaged: %w", err)
		}
	}
	c.isEndUnknown, c.IsUnverified = reading.IsEndUnknown, reading.IsUnverified
	for _, index := range reading.Damaged {
		if suspect, hasID := reading.Suspects[index].(interface{ EntryID() protocols.EntryID }); hasID {
			c.suspectedIDs = append(c.suspectedIDs, suspect.EntryID())
		}
	}
	c.assessDamage(reading.Disk)
	c.Revision = revisionOf(&c)
	return c, nil
}

// assessDamage sets IsDamaged and LacksSnapshot for a node that has recovered a disk, and drops the unreadable records that
// cannot have held an entry.
func (c *Copy) assessDamage(disk protocols.Disk) {
	missing := c.Missing
	for i := len(c.records) - 2; i >= 0 && c.ids != nil; i-- {
		previous, next := c.ids[i], c.ids[i+2]
		previous.Epoch = max(previous.Epoch, 1)
		if c.records[i] == nil && (i == 0 || c.records[i-1] != nil) && next == (protocols.EntryID{Epoch: previous.Epoch, Index: previous.Index + 1}) {
			c.records, c.ids = slices.Delete(c.records, i, i+1), slices.Delete(c.ids, i+1, i+2)
			c.listCommands(c.log)
		}
	}
	if disk.SnapshotDamaged && len(c.records) == 0 {
		c.records, c.isEndUnknown = []protocols.Record{nil}, true
		if c.listCommands(c.log); c.ids != nil {
			c.ids = append(c.ids, protocols.EntryID{})
		}
	}
	c.LacksSnapshot = disk.SnapshotDamaged && c.records[0] == nil
	if isExplained := missing > 0 || disk.SnapshotDamaged; isExplained && c.ids != nil && disk.Serial == 0 {
		c.IsDamaged = c.Missing > 0
	}
	c.IsDamaged = c.IsDamaged || c.isEndUnknown
}

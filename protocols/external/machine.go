package external

import (
	"fmt"
	"path"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/external/files"
	"quorumlab/protocols/external/streams"
)

// This file connects a program's file system and streams to the simulator's disks and links.

// DataFolder is the path at which a program finds its disk.
const DataFolder = "/data"

// Machine is what a process can use besides its standard streams and its clocks. Its parts change
// between two calls of Process.Step, when an fsync ends or a segment arrives.
type Machine struct {
	// Seed determines the process's random numbers.
	Seed uint64
	// RunSeed is the same for all processes of a run.
	RunSeed uint64
	// MemoryMax is as in Cluster.
	MemoryMax int
	// Folder is the node's own folder below Cluster.Folder, which need not exist yet, or "".
	Folder string
	// IsConfined asks that a NativeProgram can write only in Folder, and can reach neither another node's files nor a TCP port.
	IsConfined bool
	// Files is the file system in DataFolder, or nil if the node has no disk.
	Files *files.FS
	// Streams holds the process's listeners and connections, or is nil if the node has no streams.
	Streams *streams.Stack
}

// machineEvent is something that happens to a Machine before its process runs. The zero value means
// that nothing happens.
type machineEvent struct {
	// peer is the node from which segment has arrived. If segment is zero, the link to peer has broken.
	peer    protocols.NodeID
	segment streams.Segment
	// synced is the mark of the last fsync that ends, with the result syncResult.
	synced     uint64
	syncResult errno.Code
}

// apply lets the event happen to a machine.
func (e *machineEvent) apply(m Machine) {
	switch {
	case e.synced != 0:
		m.Files.FinishSyncs(e.synced, e.syncResult)
	case e.segment.Kind != "":
		m.Streams.Receive(e.peer, e.segment)
	case e.peer != 0:
		m.Streams.Disconnect(e.peer)
	}
}

// key returns a text that is equal for equal events, and empty for the zero event.
func (e *machineEvent) key() string {
	if e.peer == 0 && e.synced == 0 {
		return ""
	}
	s := &e.segment
	return fmt.Sprintln(e.peer, e.synced, e.syncResult, s.Kind, s.FromPort, s.ToPort, s.Credit) + string(s.Bytes)
}

// machineOutput is what a process has asked of its Machine in one step.
type machineOutput struct {
	segments []streams.Outgoing
	// syncs holds the fsyncs that have begun.
	syncs []protocols.Persist
	// unsynced is the number of changes that a power failure may lose after the step.
	unsynced int
}

// takeOutput collects what the process has asked of the machine in its latest step. lastSync is the
// mark of the last fsync that it had begun before.
func (m Machine) takeOutput(lastSync *uint64) (out machineOutput) {
	if m.Streams != nil {
		out.segments = m.Streams.TakeOutbox()
	}
	if m.Files == nil {
		return out
	}
	out.unsynced = m.Files.Unsynced()
	for _, s := range m.Files.Syncs() {
		if s.Mark > *lastSync {
			*lastSync = s.Mark
			write := protocols.SetMeta{Meta: fsyncRecord{path.Join(DataFolder, s.Path)}}
			out.syncs = append(out.syncs, protocols.Persist{Mark: s.Mark, Writes: []protocols.Write{write}})
		}
	}
	return out
}

// fsyncRecord stands for a program's fsync on the simulator's disk, which gives it a duration and
// applies the faults. The data itself stays in the program's file system.
type fsyncRecord struct {
	// Path names the file or directory.
	Path string
}

// Describe returns the call, such as "fsync /data/log".
func (r fsyncRecord) Describe() string { return "fsync " + r.Path }

// diskImage is the metadata record on the simulator's disk while a program is down. It holds the
// files that the next process finds.
type diskImage struct {
	// Listing names the files with their sizes.
	Listing string
	// Digest is a hash of everything that led to these files. It stands in for their content.
	Digest protocols.Nonce
	// Root is a *recordedStep: the root of the tree of inputs of the processes that start from
	// this image.
	Root codec.Handle
}

// Describe lists the files.
func (d diskImage) Describe() string { return DataFolder + " {" + d.Listing + "}" }

// listFiles returns the paths and sizes of the files below a directory. prefix is its own path.
func listFiles(directory *files.File, prefix string) (list []string) {
	for _, info := range directory.List() {
		if !info.IsDirectory {
			list = append(list, fmt.Sprintf("%s%s %d B", prefix, info.Name, info.Size))
			continue
		}
		below, _ := directory.Open(info.Name, files.OpenFlags{})
		list = append(list, listFiles(below, prefix+info.Name+"/")...)
		below.Close()
	}
	return list
}

// HasFiles implements protocols.FileSystemNode.
func (n *programNode) HasFiles() bool { return n.cluster().Disk }

// UnsyncedChanges implements protocols.FileSystemNode.
func (n *programNode) UnsyncedChanges() int { return n.Unsynced }

// FilesAfterCrash implements protocols.FileSystemNode. Its random choices depend only on the
// cluster's seed, the node and keep, so that they stay the same while a failure is being shrunk.
func (n *programNode) FilesAfterCrash(synced uint64, power bool, keep int, torn bool) protocols.Record {
	p := n.Position.Value().(treePosition)
	tree := &p.cluster.trees[n.Self-1]
	crash := files.Crash{Synced: synced, Power: power, Keep: keep, Torn: torn, Random: newRandom(^tree.seed + uint64(keep))}
	left := tree.filesAt(p.at).AfterCrash(crash)
	return diskImage{
		Listing: strings.Join(listFiles(left.Root(), ""), ", "),
		Digest:  hashAfter(n.Digest, fmt.Sprintln(synced, power, keep, torn)),
		Root:    codec.HandleOf(&recordedStep{files: left}),
	}
}

// These notes report that a process starts on a disk which a fault has replaced, at some time before.
// Term is the number of replacements so far. The program itself is not told.
const (
	// EmptyDisk reports a replaced disk that is empty.
	EmptyDisk protocols.NoteKind = "empty-disk"
	// ReplacedDisk reports a replaced disk that has files.
	ReplacedDisk protocols.NoteKind = "replaced-disk"
)

// mount makes the node's next process start from the files on a disk, if it has any.
func (n *programNode) mount(disk protocols.Disk, out *protocols.Effects) {
	image, has := disk.Meta.(diskImage)
	if disk.Serial != 0 && has {
		out.Note(protocols.Note{Kind: ReplacedDisk, Term: disk.Serial})
	} else if disk.Serial != 0 {
		out.Note(protocols.Note{Kind: EmptyDisk, Term: disk.Serial})
	}
	if has {
		root := image.Root.Value().(*recordedStep)
		n.Digest, n.Unsynced = image.Digest, root.files.Unsynced()
		n.Position = codec.HandleOf(treePosition{n.cluster(), root})
	}
}

// newRandom returns a function that draws random numbers below n.
func newRandom(seed uint64) func(n int) int {
	return func(n int) int {
		seed = splitMix64(seed)
		return int(seed % uint64(n))
	}
}

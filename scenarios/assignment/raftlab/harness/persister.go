package harness

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"log"
	"os"
	"reflect"
	"slices"
)

// dataFolder is the node's simulated disk.
const dataFolder = "/data"

// Persister holds a node's Raft state and its snapshot. It has the methods of all years of the course. Each that saves
// is atomic, and returns after an fsync, during which the lab may crash the node.
type Persister struct {
	node *node
	// state and snapshot point to the fields of a wrapper, or are nil.
	state, snapshot *[]byte
}

// wrapper is a Persister in the solution's own package.
type wrapper interface {
	Wrap(*Persister) (state, snapshot *[]byte)
}

// newPersister returns the node's Persister as a value of the given type, which is *Persister or a wrapper.
func (n *node) newPersister(t reflect.Type) reflect.Value {
	p := &Persister{node: n}
	outer, isWrapper := reflect.New(t.Elem()).Interface().(wrapper)
	if !isWrapper {
		return reflect.ValueOf(p)
	}
	p.state, p.snapshot = outer.Wrap(p)
	p.updateWrapper()
	return reflect.ValueOf(outer)
}

func (p *Persister) updateWrapper() {
	if p.state != nil {
		*p.state, *p.snapshot = slices.Clone(p.node.disk.state), slices.Clone(p.node.disk.snapshot)
	}
}

// Save replaces both the Raft state and the snapshot.
func (p *Persister) Save(state, snapshot []byte) { p.save(&state, &snapshot) }

// SaveStateAndSnapshot is the name of Save before 2023.
func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.save(&state, &snapshot) }

// SaveRaftState replaces the Raft state.
func (p *Persister) SaveRaftState(state []byte) { p.save(&state, nil) }

// SaveSnapshot replaces the snapshot. The course had it until 2017, and students add it.
func (p *Persister) SaveSnapshot(snapshot []byte) { p.save(nil, &snapshot) }

// ReadRaftState returns a copy of the Raft state.
func (p *Persister) ReadRaftState() []byte { return slices.Clone(p.read().state) }

// ReadSnapshot returns a copy of the snapshot.
func (p *Persister) ReadSnapshot() []byte { return slices.Clone(p.read().snapshot) }

// RaftStateSize returns the length of the Raft state in bytes.
func (p *Persister) RaftStateSize() int { return len(p.read().state) }

// SnapshotSize returns the length of the snapshot in bytes.
func (p *Persister) SnapshotSize() int { return len(p.read().snapshot) }

func (p *Persister) read() disk {
	p.node.mu.Lock()
	defer p.node.mu.Unlock()
	return p.node.disk
}

// save replaces the parts that are not nil.
func (p *Persister) save(state, snapshot *[]byte) {
	n := p.node
	n.mu.Lock()
	defer n.mu.Unlock()
	d := &n.disk
	isSame := (state == nil || bytes.Equal(*state, d.state)) && (snapshot == nil || bytes.Equal(*snapshot, d.snapshot))
	before := d.state
	if state != nil {
		d.state = slices.Clone(*state)
		n.observeSavedVote()
	}
	if snapshot != nil && !bytes.Equal(*snapshot, d.snapshot) {
		d.snapshot = slices.Clone(*snapshot)
		n.observeSavedSnapshot()
	}
	n.checkAppliedEntriesAreKept(before)
	// Without a lock, nothing says when the solution's memory is consistent, and a log that is being replaced by a
	// snapshot would seem to have lost its entries.
	if n.hasSnapshots && n.memory.log != nil && !n.memory.isLocked() {
		n.memory.log = nil
	}
	if !isSame {
		n.votes.saves++
		d.write()
		p.updateWrapper()
	}
	n.touch()
}

// disk is a file of records, of which the last complete one counts. A record holds the lengths of the state and of the
// snapshot, both of those, and a checksum.
type disk struct {
	file            *os.File
	state, snapshot []byte
	size            int
}

// diskBytesMax is the size above which a disk starts a new file. The lab limits the size of a node's files.
const diskBytesMax = 4 << 20

// open reads the file that an earlier process has left, and starts a new one.
func (d *disk) open() {
	rest, _ := os.ReadFile(dataFolder + "/persister") // There is none at the first start.
	for len(rest) >= 12 {
		middle := 8 + int64(binary.BigEndian.Uint32(rest))
		end := middle + int64(binary.BigEndian.Uint32(rest[4:]))
		if end+4 > int64(len(rest)) || crc32.ChecksumIEEE(rest[:end]) != binary.BigEndian.Uint32(rest[end:]) {
			break
		}
		d.state, d.snapshot, rest = rest[8:middle], rest[middle:end], rest[end+4:]
	}
	if d.size = diskBytesMax; len(d.state)+len(d.snapshot) > 0 {
		d.write() // The earlier process may have ended before its fsync.
	}
}

// write makes the state and the snapshot durable.
func (d *disk) write() {
	record := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(d.state))), uint32(len(d.snapshot)))
	record = append(append(record, d.state...), d.snapshot...)
	record = binary.BigEndian.AppendUint32(record, crc32.ChecksumIEEE(record))
	var err error
	if d.size += len(record); d.size > diskBytesMax {
		err = d.replaceFile(record)
	} else {
		err = writeAndSync(d.file, record)
	}
	if err != nil {
		log.Fatal("the Persister cannot save: ", err)
	}
}

// replaceFile atomically replaces the file by one that has a single record.
func (d *disk) replaceFile(record []byte) (err error) {
	d.file.Close()
	if d.file, err = os.Create(dataFolder + "/new"); err != nil {
		return err
	}
	d.size = len(record)
	folder, err := os.Open(dataFolder)
	if err != nil {
		return err
	}
	defer folder.Close()
	return errors.Join(writeAndSync(d.file, record), os.Rename(dataFolder+"/new", dataFolder+"/persister"), folder.Sync())
}

func writeAndSync(file *os.File, record []byte) error {
	_, err := file.Write(record)
	return errors.Join(err, file.Sync())
}

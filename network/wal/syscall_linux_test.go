//go:build amd64 || arm64

package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// The other tests of power failures replace the file system, so they cannot see whether wal.OS
// calls the kernel. The test in this file runs a store on the real file system in a child process,
// and watches that process's system calls with ptrace.

// tracedFolderVariable names the environment variable that makes the test binary act as the traced
// child. Its value is the folder for the child's stores.
const tracedFolderVariable = "WAL_TRACED_FOLDER"

// The child announces these events to the tracer, by writing them to announceDescriptor.
const (
	// announceRound begins a round, which uses a new store. The round's number follows.
	announceRound = "round "
	// announceDurable means that the store has told its user that all its data is durable.
	announceDurable = "durable"
	// announceKilled makes the tracer forget the fsyncs of the log's segments, as if a process had
	// written them and had been killed before it could sync them.
	announceKilled = "killed"
	// announceFailure means that the store has reported an error.
	announceFailure = "failure"
)

// announceDescriptor is a file descriptor that is not open, so only the tracer sees what is written
// to it.
const announceDescriptor = 1000

// TestKernelSyncsBeforeAcknowledgement checks, from the system calls of a real process, that every
// file and folder has been through a successful fsync or fdatasync when the store reports a write as
// durable, and every file before it is renamed. In round 0 every fdatasync is interrupted once. In
// round n > 0 the nth sync fails with EIO, which the store must report instead of a success.
func TestKernelSyncsBeforeAcknowledgement(t *testing.T) {
	if folder := os.Getenv(tracedFolderVariable); folder != "" {
		runTracedRounds(recordCodec(t), folder)
		return
	}
	folder, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), tracedFolderVariable+"="+folder)
	c := &syncChecker{t: t, root: folder}
	if err := traceSystemCalls(child, c.onEntry); errors.Is(err, errCannotTrace) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d rounds, %d acknowledgements, %d renames, %d failed syncs", c.round+1, c.acknowledgements, c.renames, c.failures)
	if c.acknowledgements < len(tracedWrites()) || c.renames == 0 || c.failures < len(tracedWrites()) {
		t.Error("the tracer has seen too little")
	}
}

// tracedWrites returns the batches that the child writes. They fill several segments. They
// change no label and make no file obsolete: the syncs for that would run in the
// background, where it may fail just before an acknowledgement that does not depend on it.
func tracedWrites() [][]protocols.Write {
	large := protocols.Append{Record: Entry{Text: strings.Repeat("x", 600)}}
	return [][]protocols.Write{
		{protocols.SetMeta{Meta: Entry{Number: 2}}},
		{appendRecord(1), large},
		{appendRecord(3)},
		{protocols.Truncate{From: 3}},
		{compactBefore(1)},
		{large},
		{appendRecord(4)},
	}
}

// runTracedRounds is the traced child. It runs rounds until one after the first ends without an
// error, because the sync that was to fail never came.
func runTracedRounds(c *codec.Codec, folder string) {
	for round := 0; ; round++ {
		announce(announceRound + strconv.Itoa(round))
		root := filepath.Join(folder, strconv.Itoa(round))
		options := wal.Options{Codec: c, Identity: "1", SegmentBytes: 512, Monitor: wal.NewMonitor(0, slog.New(slog.DiscardHandler))}
		options.LogDir = filepath.Join(root, "log")
		err := writeAndAnnounce(wal.New(filepath.Join(root, "data"), options), tracedWrites())
		if err == nil {
			announce(announceKilled)
			err = writeAndAnnounce(wal.New(filepath.Join(root, "data"), options), tracedWrites()[:1])
		}
		if err != nil {
			announce(announceFailure)
		} else if round > 0 {
			return
		}
	}
}

// writeAndAnnounce opens the store, writes one batch after the other, and closes it. It announces
// the recovery, and each acknowledgement from within the store's callback.
func writeAndAnnounce(store *wal.Store, batches [][]protocols.Write) error {
	defer store.Close()
	results := make(chan error, 1)
	_, err := store.Recover(func(_ uint64, err error) {
		if err == nil {
			announce(announceDurable)
		}
		results <- err
	})
	if err == nil {
		announce(announceDurable)
	}
	for i := 0; i < len(batches) && err == nil; i++ {
		store.Persist(protocols.Persist{Mark: uint64(i + 1), Writes: batches[i]})
		err = <-results
	}
	return err
}

// announce tells the tracer about an event in the child.
func announce(event string) { syscall.Write(announceDescriptor, []byte(event)) }

// syncChecker works out from the child's system calls what a power failure would keep.
type syncChecker struct {
	t *testing.T
	// root is the folder that holds one folder for each round.
	root  string
	round int
	// contents holds, by inode, the bytes that each file had when its last successful sync began.
	contents map[uint64][]byte
	// entries holds, by path, the inode that each name had when the last successful sync of its
	// folder began.
	entries map[string]uint64
	// syncs counts the syncs of this round.
	syncs int
	// wasInterrupted is true if the last fdatasync was made to return EINTR.
	wasInterrupted bool
	// hasFailed is true if a sync of this round was made to return EIO.
	hasFailed bool
	// acknowledgements, renames and failures count what was checked in all rounds.
	acknowledgements, renames, failures int
}

// onEntry handles the beginning of a system call. It returns a function for the call's end, or nil.
func (c *syncChecker) onEntry(call systemCall) exitHandler {
	switch {
	case call.number == syscall.SYS_FSYNC || call.number == syscall.SYS_FDATASYNC:
		return c.onSync(call)
	case call.isRename():
		// With -cover, the child also renames files of its own.
		if path := call.text(call.arguments[1], 4096); strings.HasPrefix(path, c.root) {
			c.renames++
			c.checkContent("a rename", path)
		}
	case call.number == syscall.SYS_WRITE && call.arguments[0] == announceDescriptor:
		c.onAnnouncement(call.text(call.arguments[1], int(call.arguments[2])))
	}
	return nil
}

// onSync notes what a sync covers, and returns the function that makes that durable when the call
// has succeeded. The function injects the errors of the round instead when they are due.
func (c *syncChecker) onSync(call systemCall) exitHandler {
	path := call.path(call.arguments[0])
	content, _ := os.ReadFile(path) // A folder has no content, and a file has no entries.
	names, _ := os.ReadDir(path)
	inode, entries := inodeOf(path), map[string]uint64{}
	for _, name := range names {
		entry := filepath.Join(path, name.Name())
		entries[entry] = inodeOf(entry)
	}
	// The marker's syncs after its first may run in the background.
	mayFail := filepath.Base(path) != "sync-marker" || len(c.contents[inode]) == 0
	return func(result int64) int64 {
		if c.round == 0 && call.number == syscall.SYS_FDATASYNC {
			if c.wasInterrupted = !c.wasInterrupted; c.wasInterrupted {
				return -int64(syscall.EINTR)
			}
		}
		if mayFail {
			c.syncs++
		}
		if mayFail && c.syncs == c.round {
			c.hasFailed = true
			return -int64(syscall.EIO)
		}
		if result == 0 {
			c.contents[inode] = content
			for entry, inode := range entries {
				c.entries[entry] = inode
			}
		}
		return result
	}
}

// onAnnouncement checks or records an event that the child has announced.
func (c *syncChecker) onAnnouncement(event string) {
	folder := filepath.Join(c.root, strconv.Itoa(c.round))
	switch number, isRound := strings.CutPrefix(event, announceRound); {
	case isRound:
		c.round, _ = strconv.Atoi(number)
		c.contents, c.entries, c.syncs, c.hasFailed = map[uint64][]byte{}, map[string]uint64{}, 0, false
	case event == announceKilled:
		segments, _ := filepath.Glob(filepath.Join(folder, "log", "log-*"))
		for _, segment := range segments {
			delete(c.contents, inodeOf(segment))
		}
	case event == announceFailure && !c.hasFailed:
		c.t.Errorf("round %d: the store has failed, although no sync has", c.round)
	case event == announceFailure:
		c.failures++
	case c.hasFailed:
		c.t.Errorf("round %d: the store acknowledges a write after a sync has failed with EIO", c.round)
	default:
		c.acknowledgements++
		c.checkFolder(folder)
	}
}

// checkFolder checks that a power failure would keep the folder and everything in it. The lock
// files hold no data, and the sync marker needs only its first sync.
func (c *syncChecker) checkFolder(folder string) {
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() == "LOCK" {
			return err
		}
		inode := inodeOf(path)
		if c.entries[path] != inode {
			c.t.Errorf("round %d: an acknowledgement precedes the sync of the folder of %s", c.round, path)
		}
		if !entry.IsDir() && (entry.Name() != "sync-marker" || len(c.contents[inode]) == 0) {
			c.checkContent("an acknowledgement", path)
		}
		return nil
	})
	if err != nil {
		c.t.Error(err)
	}
}

// checkContent checks that a power failure would keep the bytes of a file. event names what relies
// on that.
func (c *syncChecker) checkContent(event, path string) {
	inode := inodeOf(path)
	if content, err := os.ReadFile(path); err == nil && !bytes.Equal(content, c.contents[inode]) {
		c.t.Errorf("round %d: %s precedes the sync of %s", c.round, event, path)
	}
}

// inodeOf returns the inode of a file or folder, or 0 if it does not exist.
func inodeOf(path string) uint64 {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil {
		return 0
	}
	return stat.Ino
}

// path returns the path of a file descriptor of the calling process.
func (c systemCall) path(descriptor uint64) string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", c.thread, descriptor))
	return path
}

// text returns the string at an address of the calling process, up to a zero byte or maxBytes.
func (c systemCall) text(address uint64, maxBytes int) string {
	var text []byte
	for word := make([]byte, 1); len(text) < maxBytes; text = append(text, word[0]) {
		if _, err := syscall.PtracePeekData(c.thread, uintptr(address)+uintptr(len(text)), word); err != nil || word[0] == 0 {
			break
		}
	}
	return string(text)
}

package harness

import (
	"encoding/gob"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"time"
)

// This file holds the names of the course's packages that need no more than a line.

// Raft is the interface of package raftapi. The method Kill of 2025 is never called, because a crash ends the process.
type Raft interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
	Snapshot(index int, snapshot []byte)
	PersistBytes() int
}

// ApplyMsg is the message of package raftapi, with which a Raft gives a command or a snapshot to its service.
type ApplyMsg struct {
	// CommandValid is true if the message holds a command.
	CommandValid bool
	// Command is the argument of a call of Start.
	Command any
	// CommandIndex is its index.
	CommandIndex int
	// SnapshotValid is true if the message holds a snapshot.
	SnapshotValid bool
	// Snapshot is the argument of a call of Snapshot.
	Snapshot []byte
	// SnapshotTerm is the term of the last entry that it covers.
	SnapshotTerm int
	// SnapshotIndex is the index of that entry.
	SnapshotIndex int
}

// These are the types of package labgob.
type (
	// LabEncoder writes values.
	LabEncoder = gob.Encoder
	// LabDecoder reads them.
	LabDecoder = gob.Decoder
)

// NewEncoder is gob.NewEncoder.
func NewEncoder(w io.Writer) *LabEncoder { return gob.NewEncoder(w) }

// NewDecoder is gob.NewDecoder.
func NewDecoder(r io.Reader) *LabDecoder { return gob.NewDecoder(r) }

// Register is gob.Register.
func Register(value any) { gob.Register(value) }

// RegisterName is gob.RegisterName.
func RegisterName(name string, value any) { gob.RegisterName(name, value) }

// Randstring returns n random letters.
func Randstring(n int) string {
	letters := make([]byte, n)
	for i := range letters {
		letters[i] = 'a' + byte(rand.N(26))
	}
	return string(letters)
}

// These stand for the functions of package tester1 that annotate the course's picture of a run. They write to the
// node's log, which the stepper shows.
var (
	Annotate, AnnotateInfo, AnnotatePoint, AnnotatePointColor          = annotate, annotate, annotate, annotate
	AnnotateInterval, AnnotateInfoInterval, AnnotateIntervalColor      = annotate, annotate, annotate
	AnnotateContinuous, AnnotateContinuousColor, AnnotateContinuousEnd = annotate, annotate, annotate
)

// GetAnnotateTimestamp returns the time in nanoseconds.
func GetAnnotateTimestamp() int64 { return time.Now().UnixNano() }

// GetAnnotatorTimestamp is the name of GetAnnotateTimestamp since 2026.
func GetAnnotatorTimestamp() int64 { return GetAnnotateTimestamp() }

func annotate(parts ...any) { fmt.Fprintln(os.Stderr, parts...) }

package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/support/statemachine"
)

// Salvaged is the state that the folders of stopped replicas hold. No majority has confirmed it: it lacks the commands that only
// other replicas had, and may have some that were never acknowledged.
type Salvaged[M any] struct {
	// State has all readable commands, including those at the end of the log.
	State M
	// Dir is the folder that had the most.
	Dir string
	// Damage describes each file of any of the folders that has unreadable parts.
	Damage []string
	// Missing counts the unreadable records that State lacks. The later commands were applied without them.
	Missing int
	// IsIncomplete is true if records are missing, or if damage or a replaced disk may hide the loss of any number.
	IsIncomplete bool

	backup func(io.Writer) error
}

// Backup writes the state as Salvage has found it, for Replica.Restore.
func (s *Salvaged[M]) Backup(w io.Writer) error { return s.backup(w) }

// Salvage verifies the folders of stopped replicas of one cluster, and returns the most complete state that they have. It
// needs no majority, reads past damage, and changes nothing. Name all folders that are left. Once the result is restored into a
// new cluster, they must never be opened again.
func Salvage[M StateMachine[C, R, S], C, R, S any](newMachine func() M, dirs ...string) (result *Salvaged[M], err error) {
	defer recoverApply(&err)
	newEmpty := func() protocols.StateMachine { return &statemachine.Machine[C, R, S]{State: newMachine()} }
	rebuild := func(c *realnode.Copy) *statemachine.Machine[C, R, S] {
		machine := newEmpty()
		c.CopyTo(machine)
		return machine.(*statemachine.Machine[C, R, S])
	}
	result = &Salvaged[M]{}
	var first *realnode.Folder
	var copies []realnode.Copy
	var used []string
	for _, dir := range dirs {
		var c realnode.Copy
		folder, err := readFolder(newMachine, dir)
		if err == nil {
			c, err = folder.Recover(newEmpty, func(c *realnode.Copy) uint64 {
				if c.LacksSnapshot { // The program's commands may not be valid on an empty state.
					return 0
				}
				return rebuild(c).Version
			})
		}
		if errors.Is(err, wal.ErrNoData) {
			result.Damage = append(result.Damage, err.Error())
			continue
		} else if err != nil {
			return nil, fmt.Errorf("replica: %w", err)
		}
		copies, used = append(copies, c), append(used, dir)
		if first == nil {
			first = folder
		} else if folder.Label.Identity() != first.Label.Identity() {
			return nil, fmt.Errorf("replica: the folders %s and %s are of different clusters", first.Dir, dir)
		}
		for _, damage := range folder.Damage {
			result.Damage = append(result.Damage, dir+": "+damage)
		}
	}
	if first == nil {
		return nil, fmt.Errorf("replica: none of the folders %q holds readable data", dirs)
	}
	best, index, err := bestWithSnapshot(copies)
	if err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	options, err := first.DiskOptions()
	machine := rebuild(&best)
	content := contentOf(machine)
	result.State, result.Dir, result.Missing, result.IsIncomplete = machine.State.(M), used[index], best.Missing, best.IsFlawed()
	result.backup = func(w io.Writer) error { return content.write(context.Background(), w, first.Cluster, options.Codec) }
	return result, err
}

// bestWithSnapshot is realnode.Best, but passes over a log to which no snapshot leads.
func bestWithSnapshot(copies []realnode.Copy) (best realnode.Copy, index int, err error) {
	if best, index, err = realnode.Best(copies); err != nil || !best.LacksSnapshot {
		return best, index, err
	} else if len(copies) == 1 {
		return best, 0, errors.New("the snapshot is damaged or missing, and the log holds only the commands since\n  hint: keep the folders, and restore a backup")
	}
	best, other, err := bestWithSnapshot(slices.Delete(slices.Clone(copies), index, index+1))
	if best.IsDamaged = true; other >= index {
		other++
	}
	return best, other, err
}

func readFolder[M StateMachine[C, R, S], C, R, S any](newMachine func() M, dir string) (*realnode.Folder, error) {
	if err := typesOf[C, R, S]().checkFolder(dir); err != nil {
		return nil, err
	}
	return realnode.ReadFolder(dir, "", func(name string) (protocols.Protocol, error) {
		protocol := Protocol(name).Description()
		if protocol.Name == "" {
			return protocol, fmt.Errorf("no replica runs the protocol %s", name)
		}
		return statemachine.Replicate(protocol, newMachine)
	})
}

// recoverApply turns a panic of the state machine into an error.
func recoverApply(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("replica: the state machine has panicked: %v\n  hint: no command is lost; correct it, and try again", r)
	}
}

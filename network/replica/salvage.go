package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// Salvaged is the state that the folders of stopped replicas hold. No majority has confirmed it: it lacks the commands that only
// other replicas had, and may have some that were never acknowledged.
type Salvaged[M any] struct {
	// State has all readable commands, including those at the end of the log.
	State M
	// Dir is the folder that had the most.
	Dir string
	// Damage describes each file of any of the folders that has unreadable parts, and a backup whose commands State lacks.
	Damage []string
	// Missing counts the unreadable records that State lacks. The later commands were applied without them.
	Missing int
	// IsIncomplete is true if records are missing, if damage or a replaced disk may hide the loss of any number, or if the backup is
	// of an earlier cluster, and has commands that were never restored into this one.
	IsIncomplete bool

	backup func(io.Writer) error
}

// Backup writes the state as Salvage has found it, for Replica.Restore.
func (s *Salvaged[M]) Backup(w io.Writer) error { return s.backup(w) }

// Salvage verifies the folders of stopped replicas of one cluster, and returns the most complete state that they have. It
// needs no majority, reads past damage, and changes nothing. Name all folders that are left, and the file with the latest backup,
// which supplies what they lack. Once the result is restored into a new cluster, they must never be opened again.
func Salvage[M StateMachine[C, R, S], C, R, S any](newMachine func() M, dirs ...string) (result *Salvaged[M], err error) {
	defer recoverApply(&err)
	s := salvage[C, R, S]{newState: func() statemachine.Interface[C, R, S] { return newMachine() }}
	var backups []string
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err == nil && info.Mode().IsRegular() {
			backups = append(backups, dir)
		} else if err := s.addFolder(readFolder(newMachine, dir)); err != nil {
			return nil, fmt.Errorf("replica: %w", err)
		}
	}
	if s.first == nil {
		return nil, fmt.Errorf("replica: none of the folders %q holds readable data", dirs)
	} else if len(backups) > 1 {
		return nil, fmt.Errorf("replica: name only the latest of the backups %q", backups)
	}
	options, err := s.first.DiskOptions()
	if err != nil {
		return nil, err
	}
	if len(backups) == 1 {
		if err := s.readBackup(backups[0], options.Codec); err != nil {
			return nil, fmt.Errorf("replica: %s: %w", backups[0], err)
		}
	}
	best, index, err := s.best(s.copies)
	if err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	machine := s.rebuild(best)
	isLeftBehind := s.isOfAncestor() && s.backup.Time > machine.RestoredTime
	if isLeftBehind {
		s.damage = append(s.damage, backups[0]+": it is of another cluster, and later than the backup with which this one began, so its last commands are left out")
	}
	content := contentOf(machine, s.first.Label.Identity())
	return &Salvaged[M]{
		State: machine.State.(M), Dir: s.dirs[index], Damage: s.damage, Missing: best.Missing, IsIncomplete: best.IsFlawed() || isLeftBehind,
		backup: func(w io.Writer) error { return content.write(context.Background(), w, s.first.Cluster, options.Codec) },
	}, nil
}

// salvage holds what Salvage has read.
type salvage[C, R, S any] struct {
	newState func() statemachine.Interface[C, R, S]
	first    *realnode.Folder
	// copies holds one for each of dirs.
	copies       []realnode.Copy
	dirs, damage []string
	// backup is nil if none is named.
	backup *statemachine.Machine[C, R, S]
	origin backupOrigin
}

func (s *salvage[C, R, S]) newEmpty() *statemachine.Machine[C, R, S] {
	return &statemachine.Machine[C, R, S]{State: s.newState()}
}

func (s *salvage[C, R, S]) rebuild(c realnode.Copy) *statemachine.Machine[C, R, S] {
	machine := s.newEmpty()
	c.CopyTo(machine)
	return machine
}

// addFolder takes the results of readFolder.
func (s *salvage[C, R, S]) addFolder(folder *realnode.Folder, err error) error {
	var c realnode.Copy
	if err == nil {
		c, err = folder.Recover(func() protocols.StateMachine { return s.newEmpty() }, func(c *realnode.Copy) uint64 {
			if c.LacksSnapshot { // The program's commands may not be valid on an empty state.
				return 0
			}
			return s.rebuild(*c).Version
		})
	}
	if errors.Is(err, wal.ErrNoData) {
		s.damage = append(s.damage, err.Error())
		return nil
	} else if err != nil {
		return err
	}
	if s.first = cmp.Or(s.first, folder); folder.Label.Identity() != s.first.Label.Identity() {
		return fmt.Errorf("the folders %s and %s are of different clusters", s.first.Dir, folder.Dir)
	}
	s.copies, s.dirs = append(s.copies, c), append(s.dirs, folder.Dir)
	for _, damage := range folder.Damage {
		s.damage = append(s.damage, folder.Dir+": "+damage)
	}
	return nil
}

func (s *salvage[C, R, S]) readBackup(name string, typeCodec *codec.Codec) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	reader, err := openBackup[C, R, S](file, s.first.Cluster, typeCodec)
	if err != nil {
		return err
	}
	for s.backup, s.origin = s.newEmpty(), reader.origin; !s.backup.IsUsed; {
		load, err := reader.next()
		if err != nil {
			return err
		}
		if refusal := s.backup.Apply(load).(string); refusal != "" {
			return errors.New(refusal)
		}
	}
	return nil
}

// best is realnode.Best with the backup. It passes over a log to which neither that nor a snapshot leads, if there is another.
func (s *salvage[C, R, S]) best(copies []realnode.Copy) (best realnode.Copy, index int, err error) {
	if best, index, err = realnode.Best(copies); err != nil {
		return best, index, err
	}
	completed := s.withBackup(best)
	switch {
	case !best.LacksSnapshot || !completed.IsFlawed() || len(copies) == 1 && s.backup != nil:
		return completed, index, nil
	case len(copies) == 1:
		return best, 0, errors.New("the snapshot is damaged or missing, and the log holds only the commands since\n  hint: name the latest backup too")
	}
	best, other, err := s.best(slices.Delete(slices.Clone(copies), index, index+1))
	if best.IsDamaged = true; other >= index {
		other++
	}
	return best, other, err
}

// isOfAncestor reports whether there is a backup, and it is of another cluster than the folders.
func (s *salvage[C, R, S]) isOfAncestor() bool {
	return s.origin.Cluster.IsFormed() && s.origin.Cluster != s.first.Label.Identity()
}

// withBackup returns c with what the backup adds to it.
func (s *salvage[C, R, S]) withBackup(c realnode.Copy) realnode.Copy {
	if s.backup == nil {
		return c
	}
	base := s.backup.Snapshot()
	switch isAncestor := s.isOfAncestor(); {
	case !isAncestor && s.origin.Position.Index > 0:
		c, _ = c.Rebase(base, s.origin.Position)
		return c
	case c.LacksSnapshot:
	case isAncestor && c.Missing > 0 && !s.rebuild(c.BeforeGap()).IsUsed: // The damage has hit the restore.
		c = c.RebaseAtGap(base)
		c.IsDamaged = true
		return c
	default: // The agreed time is that of the latest command, also across a restore.
		if own := s.rebuild(c); own.IsUsed && (isAncestor || own.Time >= s.backup.Time) {
			return c
		}
	}
	return realnode.Copy{Snapshot: base, IsDamaged: c.IsFlawed()}
}

func readFolder[M StateMachine[C, R, S], C, R, S any](newMachine func() M, dir string) (*realnode.Folder, error) {
	if err := typesOf[C, R, S]().checkFolder(dir); err != nil {
		return nil, err
	}
	return realnode.ReadFolder(dir, "", nil, func(name string) (protocols.Protocol, error) {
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

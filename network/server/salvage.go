package server

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// Salvage writes to w a backup of all that is readable in the folders of a stopped node, including a log
// that recovery has set aside as *.damaged. The backup is like a local one: it has the end of the log,
// whether that was committed or not. Salvage changes no data. It calls onDamage for each file that has
// unreadable parts (see wal.Options.OnDamage).
//
// The result is a backup and not a repaired folder, because nothing shows which promises the folder has
// lost, and a node must not vote without them.
func Salvage(w io.Writer, protocol protocols.Protocol, config *nodeconfig.Config, onDamage func(file, problem string)) error {
	s := newServer(protocol, config, []Option{WithLogOutput(io.Discard)})
	parameters, err := Parameters(protocol, config)
	if err != nil {
		return err
	}
	if s.machine, err = s.chooseMachine(parameters); err != nil {
		return err
	}
	if s.machine != machineJournal {
		return fmt.Errorf("the protocol %s has no backups, so its log cannot be salvaged", protocol.Name)
	}
	if _, err := s.checkDisk(parameters); err != nil && !errors.Is(err, wal.ErrLogMissing) && !errors.Is(err, wal.ErrFolderOutdated) {
		return failure(err)
	}
	options, err := s.diskOptions(parameters)
	if err != nil {
		return err
	}
	options.IsProvisional, options.OnDamage = nil, onDamage
	readings, err := wal.New(config.Data, options).Salvage()
	if err != nil {
		return failure(err)
	}
	header, machine, err := s.loadBestReading(parameters, readings)
	if err != nil {
		return err
	}
	return adminapi.WriteBackup(w, header, machine)
}

// loadBestReading returns the content of a backup for the reading that an operator would choose among the
// backups of all. It fails if the protocol refuses all readings.
func (s *server) loadBestReading(parameters map[string]string, readings []wal.Reading) (best adminapi.BackupHeader, bestMachine protocols.StateMachine, err error) {
	adminConfig := admin.Config{Cluster: s.config.Cluster, Protocol: s.config.Protocol, ID: s.config.ID, Store: admin.JournalStore}
	if nodeconfig.IsZooKeeper(s.config.Protocol) {
		adminConfig.Store = admin.TreeStore
	}
	var refusal error
	for _, reading := range readings { // Among equals the first wins, which is the verified one.
		node, err := s.loadNode(parameters, reading.Disk)
		if err != nil {
			refusal = cmp.Or(refusal, err)
			continue
		}
		header, machine := admin.New(adminConfig).CopyLocalState(node)
		header.Unverified = reading.IsUnverified
		header.Damaged = header.Damaged || reading.IsEndUnknown
		if bestMachine == nil || compareBackups(header, best) > 0 {
			best, bestMachine = header, machine
		}
	}
	if bestMachine == nil {
		return best, nil, refusal
	}
	return best, bestMachine, nil
}

// compareBackups returns a positive number if the local backup a is more recent or more complete than b.
func compareBackups(a, b adminapi.BackupHeader) int {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Revision, b.Revision), cmp.Compare(b.Missing, a.Missing))
}

// loadNode returns a node that has recovered the given disk. None of its effects is performed.
func (s *server) loadNode(parameters map[string]string, disk protocols.Disk) (protocols.Node, error) {
	incarnation := s.describeIncarnation(parameters)
	if label, _ := disk.Label.(bootstrap.Label); label.Complete {
		incarnation.Members = label.Members()
		incarnation.Nodes = label.Nodes
	}
	node, err := s.newNode(incarnation)
	if err != nil {
		return nil, err
	}
	disk.Label = nil
	var effects protocols.Effects
	node.Step(0, protocols.Recovered{Disk: disk}, &effects)
	for _, effect := range effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Halted {
			return nil, failure(fmt.Errorf("what is readable in %s cannot be loaded: %s", s.config.Data, note.Text))
		}
	}
	return node, nil
}

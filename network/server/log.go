package server

import (
	"cmp"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
)

// newLogger returns a logger that writes to w with the configured level and format.
func newLogger(w io.Writer, config nodeconfig.Log) *slog.Logger {
	var level slog.Level
	level.UnmarshalText([]byte(cmp.Or(config.Level, "info"))) // Package nodeconfig has validated the level.
	options := &slog.HandlerOptions{Level: level}
	if config.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// logIgnoredSettings logs the settings of a zoo.cfg that have no effect on this server.
func (s *server) logIgnoredSettings() {
	if s.config.ZooCfg == nil {
		return
	}
	var harmless []string
	for _, setting := range s.config.ZooCfg.Settings {
		switch setting.Support {
		case nodeconfig.Harmless:
			harmless = append(harmless, setting.Text)
		case nodeconfig.Unsupported, nodeconfig.Unknown:
			s.log.Warn("an "+string(setting.Support)+" setting has no effect", "setting", setting.Text, "place", setting.Place,
				"hint", cmp.Or(setting.Note, "quorumlab serve --settings lists all settings"))
		}
	}
	if len(harmless) > 0 {
		s.log.Info("some settings are not needed by this server", "settings", strings.Join(harmless, " "))
	}
}

// observeNotes logs the events that the node has reported while handling one input, if they matter
// to an operator, such as a change of role. If the node reports that its history has diverged from
// its peers', observeNotes also saves a backup of the node's data.
func (s *server) observeNotes(step tcp.Step) {
	s.observeTakeover(step.Node)
	for _, effect := range step.Effects {
		note, ok := effect.(protocols.Note)
		if !ok {
			continue
		}
		switch note.Kind {
		case protocols.Role:
			s.log.Info("the node has a new role", "role", note.Text)
		case protocols.Leading:
			s.log.Info("the node leads", "epoch", display.Term(note.Term))
		case zookeeper.AddressDiffers:
			s.log.Warn("the ensemble's configuration gives this server another address than its own file", "published", note.Text,
				"hint", "if the file is right, run reconfig -add with this server's line; otherwise correct the file, and restart the server")
		case zookeeper.TakeoverMissed:
			s.log.Error("the ensemble is in use without this server's copy of ZooKeeper's data, and the server serves the ensemble's data",
				"hint", "if the copy in the folder version-2 is the right data, stop all servers, move their data folders away, and start them again")
			s.onRestored()
		case zookeeper.TakeoverAwaited:
			s.log.Info("the takeover waits for other servers to offer or to load their copies of ZooKeeper's data", "nodes", note.Text,
				"hint", "if they are down, start them; if a machine is lost, give its copy up by starting a server with its ID and empty folders")
		case zookeeper.TakeoverRefused:
			s.log.Error("the copies of ZooKeeper's data differ or are missing, and none is loaded, because no majority confirms a newest one", "copies", note.Text,
				"hint", "find the right copy (quorumlab cluster import writes each as text); on each server with a wrong or outdated one, "+
					"move the folder version-2 away and restart the server. If the ensemble was formed without the right copy, "+
					"stop all servers, move their data folders away, and start them again")
		case zookeeper.TakeoverChosen:
			if note.Text != "" {
				s.log.Warn("the copies of ZooKeeper's data differ or some are missing, and this server's is loaded without the confirmation of all voters",
					"copies", note.Text)
			}
			tcp.Notify(s.takeoverChosen) // An earlier incarnation's choice may still be pending.
		case zookeeper.VotersDiffer:
			s.log.Warn("the voters are not the participants in this server's file", "voters", note.Value.(protocols.Reconfigure).Members,
				"hint", "they change once a majority of the voters and all new ones have been restarted with the same participants, "+
					"and all running servers have a server.N line for each; if the others are right, correct this file")
		case zab.RoleAbandoned:
			s.log.Info("the node is looking for a leader", "reason", note.Text)
		case grayfailure.DiskStalled:
			s.log.Error("the node neither leads nor votes until its stalled fsync returns")
		case grayfailure.DiskRecovered:
			s.log.Info("the node rejoins the cluster, because its fsync has returned")
		case grayfailure.GivingWay:
			s.log.Warn("the node gives way to other candidates", "reason", note.Text,
				"hint", "check whether large packets get through between the servers (ping -M do -s 1472), and check the disks")
		case protocols.Diverged:
			if s.machine == machineJournal {
				s.saveDivergedData(step.Node)
			}
		case protocols.VotesLost:
			if note.Value == nil {
				s.log.Warn("the node joins with an empty or replaced disk", "reason", note.Text)
				continue
			}
			s.log.Error(note.Text, "nodes", note.Value, "hint", "start these nodes with their original disks. If those are lost for good, "+
				"see network/server/runbooks/lost-majority.md")
		}
	}
}

// saveDivergedData writes a backup of the node's data to the data folder. It is called when the
// node's log conflicts with its peers' logs and is about to be replaced by theirs. The node's data
// may include acknowledged writes that exist nowhere else.
func (s *server) saveDivergedData(node protocols.Node) {
	write := s.admin.CaptureLocalBackup(node)
	file := filepath.Join(s.config.Data, time.Now().UTC().Format("diverged-20060102T150405.jsonl"))
	go func() {
		s.log.Error("this node's history diverges from the cluster's, because a node continued with an older copy of its disk: " +
			"this node adopts the history of the others, and acknowledged writes may be lost")
		if err := wal.WriteFileAtomically(s.files, file, write); err != nil {
			s.log.Error("this node's old data cannot be saved", "error", err)
			return
		}
		s.log.Warn("a backup of this node's old data was saved", "file", file)
	}()
}

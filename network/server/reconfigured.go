package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Like ZooKeeper, the server rewrites its configuration files after a reconfig. But they may be read-only, or a tool may
// put the old ones back. If an operator then removed reconfigEnabled, the outdated files would decide who votes, and undo
// the clients' changes. So the server also records the voters while clients may change them, and lets its file decide
// again only once that lists the same.

// publishedConfig is the content of /zookeeper/config.
type publishedConfig struct {
	servers []zookeeper.ServerSpec
	version int64
}

// observeConfig passes each new version of /zookeeper/config to the server's main goroutine, except for those that a
// starting node replays. The node's event loop calls it.
func (s *server) observeConfig(step tcp.Step) {
	if _, isTimer := step.Event.(protocols.TimerFired); !isTimer {
		return
	}
	node, ok := protocols.As[*zookeeper.Server](step.Node)
	if !ok || !node.HasCaughtUp || !node.IsConfirmed {
		return
	}
	servers, version := node.StateMachine().(*tree.Tree).Configuration()
	if version == s.configVersion {
		return
	}
	// The superuser can write anything to that znode, until the leader corrects it.
	if specs, isValid := zookeeper.ParseSpecs(servers); isValid && slices.Equal(zookeeper.VotersOf(specs), node.Members) {
		s.configVersion = version
		replaceValue(s.configChanges, publishedConfig{specs, version})
	}
}

// rewriteConfig makes the server's zoo.cfg list the servers of the ensemble's configuration.
func (s *server) rewriteConfig(published publishedConfig) {
	dynamic, static, err := s.config.DynamicFiles(published.servers, published.version)
	if err == nil && dynamic.Name == "" {
		return
	}
	if err == nil {
		err = s.replaceConfigFile(dynamic, static.Name)
	}
	if err == nil { // A client may have chosen an address with which the server would not start.
		_, err = nodeconfig.Parse(static.Name, []byte(static.Content))
	}
	if err == nil {
		err = s.replaceConfigFile(static, static.Name)
	}
	if err != nil {
		s.log.Warn("the configuration files cannot be rewritten after a reconfig", "error", err,
			"hint", "let the server write to their folder, or copy the server.N lines from /zookeeper/config yourself")
	} else {
		s.log.Info("the configuration files have been rewritten", "file", dynamic.Name)
	}
}

// replaceConfigFile writes a configuration file with the permissions of the file model. It follows a symbolic link.
func (s *server) replaceConfigFile(file nodeconfig.File, model string) error {
	info, err := os.Stat(model)
	if err = cmp.Or(err, checkWriteAccess(model)); err != nil {
		return fmt.Errorf("%s: %w", model, err)
	}
	if target, err := filepath.EvalSymlinks(file.Name); err == nil {
		file.Name = target
	}
	err = wal.WriteTextAtomically(s.files, file.Name, file.Content)
	return cmp.Or(err, os.Chmod(file.Name, info.Mode().Perm()))
}

// votersFile returns the path of the file with the recorded voters.
func (s *server) votersFile() string { return filepath.Join(s.config.Data, "voters.json") }

// saveReconfiguredVoters records the voters if clients may change them, and otherwise deletes the record.
// voters is nil if they are not known yet.
func (s *server) saveReconfiguredVoters(voters []protocols.NodeID) {
	var err error
	if s.config.Parameters["resize"] == "yes" {
		if _, statErr := os.Stat(s.votersFile()); statErr == nil {
			err = s.files.Remove(s.votersFile())
		}
	} else if voters != nil {
		err = wal.WriteFileAtomically(s.files, s.votersFile(), func(w io.Writer) error { return json.NewEncoder(w).Encode(voters) })
	}
	if err != nil {
		s.log.Warn("the record of the voters cannot be updated", "error", err)
	}
}

// checkReconfiguredVoters returns an error if the server's file is to decide who votes, and does not list
// the recorded voters.
func (s *server) checkReconfiguredVoters() error {
	c := s.config
	if c.Parameters["resize"] != "yes" {
		return nil
	}
	var voters []protocols.NodeID
	text, err := os.ReadFile(s.votersFile())
	if err == nil {
		err = json.Unmarshal(text, &voters)
	}
	listed := protocols.Config{Nodes: c.Nodes(), Members: c.Members}.Voters()
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && slices.Equal(voters, listed):
		return nil
	case err != nil:
		return failure(fmt.Errorf("%s: %w\n  hint: make sure that the server.N lines list the current voters, and delete the file", s.votersFile(), err))
	}
	var numbers []int
	for _, id := range voters {
		numbers = append(numbers, zookeeper.ServerNumber(id))
	}
	return c.ErrorAt("$.peers", "list those servers as the participants, or set reconfigEnabled=true again; if the voters have changed since, delete "+s.votersFile(),
		"clients have made the servers %v the voters by reconfig, and the server.N lines would undo that", numbers)
}

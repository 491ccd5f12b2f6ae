package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// ZooKeeper rewrites its configuration files after a reconfig, and this server does not. If an operator
// then removed reconfigEnabled, the outdated files would decide who votes, and undo the clients' changes.
// So the server records the voters while clients may change them, and lets its file decide again only
// once that lists the same.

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
		err = writeFileAtomically(s.files, s.votersFile(), func(w io.Writer) error { return json.NewEncoder(w).Encode(voters) })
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

package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"quorumlab/protocols"
)

// When an ensemble is shrunk by editing its files, a restarted server no longer has lines for the servers
// that leave. But those vote, and may lead, until enough files agree. The server therefore keeps its peers'
// addresses in its data folder, and forgets one only when that peer has neither a line nor a vote.

// peersFile returns the path of the file with the remembered addresses.
func (s *server) peersFile() string { return filepath.Join(s.config.Data, "peers.json") }

// followsFile reports whether the node has peers, and the voters follow the servers' configuration files.
func (s *server) followsFile() bool {
	return s.config.Parameters["resize"] == "yes" && len(s.config.Peers) > 0
}

// recallPeers sets s.peers to the configured peers and the remembered ones.
func (s *server) recallPeers() error {
	s.peers = map[protocols.NodeID]string{}
	if s.followsFile() {
		text, err := os.ReadFile(s.peersFile())
		if err == nil {
			err = json.Unmarshal(text, &s.peers)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return failure(fmt.Errorf("%s: %w\n  hint: delete the file; it holds only the addresses of other servers", s.peersFile(), err))
		}
	}
	s.savedPeers = maps.Clone(s.peers)
	maps.Copy(s.peers, s.config.Peers)
	return nil
}

// rememberPeers saves the addresses of the peers that are configured or among the given voters.
func (s *server) rememberPeers(voters []protocols.NodeID) {
	if !s.followsFile() {
		return
	}
	kept := maps.Clone(s.peers)
	maps.DeleteFunc(kept, func(id protocols.NodeID, _ string) bool {
		return s.config.Peers[id] == "" && !slices.Contains(voters, id)
	})
	if maps.Equal(kept, s.savedPeers) {
		return
	}
	s.savedPeers = kept
	if err := writeFileAtomically(s.files, s.peersFile(), func(w io.Writer) error { return json.NewEncoder(w).Encode(kept) }); err != nil {
		s.savedPeers = nil
		s.log.Warn("the addresses of the peers cannot be saved", "error", err)
	}
}

// onVotersChanged passes the voters to the server's main goroutine, in place of any that it has not taken
// yet. Only the node's event loop calls it, which must not wait for the disk.
func (s *server) onVotersChanged(voters []protocols.NodeID) {
	select {
	case <-s.voterChanges:
	default:
	}
	s.voterChanges <- voters
}

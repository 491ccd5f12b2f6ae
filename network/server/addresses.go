package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync/atomic"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// A voter may have no line in this server's file. Either a client has added it, and its address is part of
// the replicated configuration, or its line was deleted to shrink the ensemble, and it votes until enough
// files agree. A starting server needs these addresses before it has read its log, to ask its peers whether
// its disk is current. It therefore keeps them in its data folder, and forgets a server only when that has
// neither a line nor a vote.

// peersFile returns the path of the file with the remembered addresses.
func (s *server) peersFile() string { return filepath.Join(s.config.Data, "peers.json") }

// remembersPeers reports whether the server can have peers, and its file need not name all voters.
func (s *server) remembersPeers(parameters map[string]string) bool {
	return s.config.Listen.Peers != "" && (parameters["resize"] == "yes" || parameters["addServers"] == "yes")
}

// recallPeers sets the peers of a driver to the configured and the remembered ones, and makes them
// follow the replicated configuration.
func (s *server) recallPeers(driver *tcp.Config, parameters map[string]string) error {
	self, configured, remembers := s.config.ID, s.config.Peers, s.remembersPeers(parameters)
	recalled := map[protocols.NodeID]string{}
	if remembers {
		text, err := os.ReadFile(s.peersFile())
		if err == nil {
			err = json.Unmarshal(text, &recalled)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return failure(fmt.Errorf("%s: %w\n  hint: delete the file; it holds only the addresses of other servers", s.peersFile(), err))
		}
	}
	s.savedPeers = maps.Clone(recalled)
	driver.Peers = map[protocols.NodeID]string{}
	maps.Copy(driver.Peers, recalled)
	maps.Copy(driver.Peers, configured)
	delete(driver.Peers, self)
	driver.AdmitsUnknown = parameters["addServers"] == "yes"
	if driver.AdmitsUnknown {
		followNamedServers(driver)
	}
	driver.PeersAfter = func(change protocols.Reconfigure) map[protocols.NodeID]string {
		peers := peersAfter(change, configured, recalled)
		if delete(peers, self); remembers {
			s.onPeersChanged(peerChange{peers, change.Members})
		}
		return peers
	}
	if remembers {
		s.onPeersChanged(peerChange{peers: driver.Peers}) // Any of them may vote, until the node says otherwise.
	}
	return nil
}

// followNamedServers lets the servers connect that clients have named in a reconfig: observers, and those that are about to vote.
func followNamedServers(driver *tcp.Config) {
	var lists atomic.Value
	lists.Store([2]string{})
	driver.Observers = append(driver.Observers, func(step tcp.Step) {
		if _, isTimer := step.Event.(protocols.TimerFired); !isTimer {
			return
		}
		if node, ok := protocols.As[*zookeeper.Server](step.Node); ok {
			lists.Store(node.NamedServers())
		}
	})
	driver.NamedPeers = func() map[protocols.NodeID]string {
		named := map[protocols.NodeID]string{}
		for _, list := range lists.Load().([2]string) {
			specs, _ := zookeeper.ParseSpecs(list)
			for _, spec := range specs {
				named[spec.ID] = tcp.JoinAddresses(append(spec.QuorumAddresses(), named[spec.ID])...)
			}
		}
		return named
	}
}

// peersAfter returns the addresses of the configured nodes and of the members after a change. A member
// with a replicated address keeps its configured one as a second choice, because either may be outdated.
func peersAfter(change protocols.Reconfigure, configured, recalled map[protocols.NodeID]string) map[protocols.NodeID]string {
	peers := map[protocols.NodeID]string{}
	maps.Copy(peers, configured)
	for _, id := range change.Members {
		if address := cmp.Or(configured[id], recalled[id]); address != "" {
			peers[id] = address
		}
	}
	for _, spec := range zookeeper.MemberSpecs(change) {
		peers[spec.ID] = tcp.JoinAddresses(append(spec.QuorumAddresses(), configured[spec.ID])...)
	}
	return peers
}

// peerChange holds what the server saves when the members change.
type peerChange struct {
	// peers holds the addresses of the peers.
	peers map[protocols.NodeID]string
	// voters is nil if the node has not reported its voters yet.
	voters []protocols.NodeID
}

// onPeersChanged passes a change to the server's main goroutine, in place of any that it has
// not taken yet. The node's event loop calls it, and must not wait for the disk.
func (s *server) onPeersChanged(change peerChange) { replaceValue(s.peerChanges, change) }

// replaceValue puts a value into a channel with room for one, in place of any that is there. Only one goroutine may send.
func replaceValue[T any](channel chan T, value T) {
	select {
	case <-channel:
	default:
	}
	channel <- value
}

// savePeers writes the peers' addresses to the data folder, if they have changed.
func (s *server) savePeers(peers map[protocols.NodeID]string) {
	if maps.Equal(peers, s.savedPeers) {
		return
	}
	s.savedPeers = peers
	if err := wal.WriteFileAtomically(s.files, s.peersFile(), func(w io.Writer) error { return json.NewEncoder(w).Encode(peers) }); err != nil {
		s.savedPeers = nil
		s.log.Warn("the addresses of the peers cannot be saved", "error", err)
	}
}

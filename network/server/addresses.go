package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/network/tcp"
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
	driver.PeersAfter = func(change protocols.Reconfigure) map[protocols.NodeID]string {
		peers := peersAfter(change, configured, recalled)
		if delete(peers, self); remembers {
			s.onPeersChanged(peers)
		}
		return peers
	}
	if remembers {
		s.onPeersChanged(driver.Peers) // Any of them may vote, until the node says otherwise.
	}
	return nil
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
		addresses := spec.QuorumAddresses()
		for _, address := range tcp.SplitAddresses(configured[spec.ID]) {
			if address != "" && !slices.Contains(addresses, address) {
				addresses = append(addresses, address)
			}
		}
		peers[spec.ID] = strings.Join(addresses, "|")
	}
	return peers
}

// onPeersChanged passes the peers' addresses to the server's main goroutine, in place of any that it has
// not taken yet. The node's event loop calls it, and must not wait for the disk.
func (s *server) onPeersChanged(peers map[protocols.NodeID]string) {
	select {
	case <-s.peerChanges:
	default:
	}
	s.peerChanges <- peers
}

// savePeers writes the peers' addresses to the data folder, if they have changed.
func (s *server) savePeers(peers map[protocols.NodeID]string) {
	if maps.Equal(peers, s.savedPeers) {
		return
	}
	s.savedPeers = peers
	if err := writeFileAtomically(s.files, s.peersFile(), func(w io.Writer) error { return json.NewEncoder(w).Encode(peers) }); err != nil {
		s.savedPeers = nil
		s.log.Warn("the addresses of the peers cannot be saved", "error", err)
	}
}

// warnIfMoved logs a warning if a client has given this server an address that is not in its file.
func (s *server) warnIfMoved(change protocols.Reconfigure) {
	_, port, _ := net.SplitHostPort(tcp.SplitAddresses(s.config.Listen.Peers)[0])
	for _, spec := range zookeeper.MemberSpecs(change) {
		hasPort := func(address string) bool { return strings.HasSuffix(address, ":"+port) }
		if spec.ID == s.config.ID && !slices.ContainsFunc(spec.QuorumAddresses(), hasPort) {
			s.log.Warn("the ensemble's configuration gives this server another port than its own file", "configuration", spec.String(),
				"hint", "put that line into this server's file, and restart the server")
		}
	}
}

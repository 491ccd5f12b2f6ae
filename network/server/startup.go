package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// bindRetryInterval is the pause between two attempts to listen for peers. It is ZooKeeper's.
const bindRetryInterval = time.Second

// listenForPeers opens the address for the other nodes, and tries as often as the configuration says.
// In Kubernetes a pod's name resolves only some time after its start. The other ports are open
// meanwhile, so that probes are answered.
func (s *server) listenForPeers(ctx context.Context) (net.Listener, error) {
	addresses := s.config.Listen
	for attempt := 1; ; attempt++ {
		listener, err := s.bindPeerAddresses()
		if err == nil {
			s.admin.SetStartDelay("")
			return listener, nil
		}
		hint := s.bindHint("$.listen.peers", tcp.SplitAddresses(addresses.Peers)[0], err)
		if addresses.PeersAttempts >= 0 && attempt >= addresses.PeersAttempts {
			return nil, s.config.ErrorAt("$.listen.peers", hint, "%v", err)
		}
		s.admin.SetStartDelay("the node cannot listen for its peers yet: " + err.Error())
		if attempt%30 == 1 {
			s.log.Warn("the node cannot listen for its peers yet, and tries again", "error", err, "hint", hint)
		}
		if !tcp.Sleep(ctx, bindRetryInterval) {
			return nil, ctx.Err()
		}
	}
}

// bindPeerAddresses listens at each of the node's addresses for peers. As in ZooKeeper one of them is
// enough, because several exist so that a network can fail. Otherwise the error is that of the first.
func (s *server) bindPeerAddresses() (net.Listener, error) {
	var listeners []net.Listener
	var errs []error
	for _, address := range tcp.SplitAddresses(s.config.Listen.Peers) {
		if listener, err := s.bind(address, &s.incarnationClosers); err == nil {
			listeners = append(listeners, listener)
		} else {
			errs = append(errs, err)
		}
	}
	if len(listeners) == 0 {
		return nil, errs[0]
	}
	for _, err := range errs {
		s.log.Warn("the node listens for its peers only at its other addresses", "error", err, "hint", "restart the node when this address is usable")
	}
	listener := joinListeners(listeners)
	s.incarnationClosers = append(s.incarnationClosers, listener)
	return listener, nil
}

// bindHint returns advice on err, the failure to listen at the address of the setting yamlPath.
func (s *server) bindHint(yamlPath, address string, err error) string {
	_, port, _ := net.SplitHostPort(address)
	_, isUnresolved := errors.AsType[*net.DNSError](err)
	allAddresses, forever := `listen: {peers: ":`+port+`"}`, "listen: {peersAttempts: -1}"
	if s.config.ZooCfg != nil {
		allAddresses, forever = "quorumListenOnAllIPs=true", "electionPortBindRetry=0"
	}
	switch {
	case errors.Is(err, syscall.EACCES):
		return "use a port above 1023"
	case !isUnresolved && !errors.Is(err, syscall.EADDRNOTAVAIL):
		return "ss -ltnp 'sport = :" + port + "' shows which process listens there"
	case yamlPath != "$.listen.peers":
		return "use an address of this machine, or 0.0.0.0 for all of them"
	case isUnresolved:
		return "if the name resolves only later, set " + forever + " to wait for it, or " + allAddresses + " to listen at all addresses"
	}
	return "this is not an address of this machine; behind a service address or NAT, set " + allAddresses
}

// reportMissingMembers tells readiness probes and systemd for which peers a node without data waits.
func (s *server) reportMissingMembers(missing []protocols.NodeID) {
	var names []string
	for _, id := range missing {
		names = append(names, fmt.Sprintf("node %d at %s", id, s.config.Peers[id]))
	}
	reason := "a new cluster starts when all its members are up, and its observers; an existing one is joined when enough peers answer; waiting for " + strings.Join(names, ", ")
	s.admin.SetStartDelay(reason)
	// An operator who starts the members in turn must not be kept waiting at the first.
	s.notifySystemd("READY=1\nSTATUS=" + reason)
}

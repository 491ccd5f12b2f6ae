package clustercmd

import (
	"cmp"

	"quorumlab/network/server/zkport"
	"quorumlab/network/tcp"
)

// httpClientsMax is how many connections the HTTP gateway has at once, if there are enough descriptors.
const httpClientsMax = 4096

// logConnectionLimits logs the listeners' shares of the file descriptors.
func (s *server) logConnectionLimits() {
	s.log.Info("the limit on open files bounds the connections", "open_files", tcp.OpenFilesMax(), "clients", s.connections.Clients, "admin", s.connections.Admin)
}

// sessionConnectionsMax returns how many of ZooKeeper's clients may be connected: as many as are
// configured, if there are enough descriptors.
func (s *server) sessionConnectionsMax() int {
	configured, possible := s.config.ZooKeeper.Connections, s.connections.Clients-zkport.SpareConnections
	if configured > possible {
		s.log.Warn("the limit on open files allows fewer clients than are configured (maxCnxns)", "configured", configured, "allowed", possible,
			"hint", "raise it with ulimit -n, or with LimitNOFILE in a systemd unit")
	}
	return min(cmp.Or(configured, possible), possible)
}

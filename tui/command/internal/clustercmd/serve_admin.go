package clustercmd

import (
	"net"
	"net/http"
	"strconv"

	"quorumlab/network/server/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkport"
	"quorumlab/network/tcp"
)

// serveEventsHelp lists what an operator can monitor. TestDocumentedMetricsExist checks the names.
const serveEventsHelp = `These events have a line in the log, and metrics at /metrics:

  a session expired            quorumlab_sessions_expired_total; at the leader only
  the server dropped a client  quorumlab_clients_dropped_total, by the reason in the log
  an fsync is stalled          quorumlab_fsync_outstanding_seconds, quorumlab_fsync_slow_total;
                               quorumlab_fsync_stalled is 1 once the node is not ready
  a snapshot transfer started  quorumlab_snapshot_transfers_started_total, and likewise completed
                               and aborted; a node that lags only a little needs no snapshot
  a restore is complete        quorumlab_restores_total, quorumlab_restore_in_progress
  the members have changed     quorumlab_member_changes_total, quorumlab_members`

// httpAddress returns the address at which HTTP is served: on loopback, if the address has no host.
func httpAddress(address string) string {
	if host, port, err := net.SplitHostPort(address); err == nil && host == "" {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// listensOnLoopback reports whether only this machine can reach a listener.
func listensOnLoopback(listener net.Listener) bool { return isLoopback(listener.Addr().String()) }

// listenGateway serves the clients of a protocol without znodes, who speak HTTP.
func (s *server) listenGateway() (err error) {
	c := s.config
	if s.clients, err = s.listen("$.listen.clients", httpAddress(c.Listen.Clients), &s.closers); err != nil {
		return err
	}
	if !listensOnLoopback(s.clients) && c.HTTP.Login == "" {
		s.log.Warn("anybody who reaches this address can read, change and delete everything", "address", s.clients.Addr().String(),
			"hint", "set "+c.Example("http.login", "NAME:PASSWORD")+", or listen on 127.0.0.1")
	}
	s.run(tcp.LimitListener(s.clients, min(s.connections.Clients, httpClientsMax)), s.door.Guard(s.door.Clients()))
	return nil
}

// listenAdmin serves the admin address, if there is one.
func (s *server) listenAdmin() error {
	c := s.config
	if c.Listen.Admin == "" {
		return nil
	}
	listener, err := s.listen("$.listen.admin", httpAddress(c.Listen.Admin), &s.closers)
	if err != nil {
		return err
	}
	access := admin.AdminAccess{
		NeedsLogin: s.adminNeedsLogin(listensOnLoopback(listener)), Disabled: s.disabledOperations(),
		HostHint: "use the node's address, log in, or set " + c.Example("http.hosts", "NAME"),
	}
	if access.NeedsLogin && !s.hasAdminLogin() {
		access.LoginHint = "this node has no login yet: set " + c.Example("http.login", "NAME:PASSWORD")
		if nodeconfig.Znodes(c.Protocol) {
			access.LoginHint += " or " + c.Example("zookeeper.superDigest", "NAME:DIGEST")
		}
		access.LoginHint += ", and restart the node"
		s.log.Warn("the admin address serves only health and metrics", "address", listener.Addr().String(), "hint", access.LoginHint)
	}
	handler := s.door.Admin()
	if s.port != nil {
		mux := http.NewServeMux()
		mux.Handle("/", handler)
		mux.Handle("GET /commands/", s.port.Commands(admin.IsAuthorized))
		handler = withGateway(mux, s.door.Clients())
		access.IsPublic, access.Audit = zkport.IsPublicCommand, s.port.AuditAdmin
		access.IsAdministrator = func(login string) bool { return s.port.IsSuperuser(login) || c.HTTP.RootACL && s.port.OwnsRoot(login) }
	}
	s.run(tcp.LimitListener(listener, s.connections.Admin), s.door.GuardAdmin(handler, access))
	return nil
}

// adminNeedsLogin reports whether the admin address needs a login. If clients must log in, so must
// callers on loopback, because a backup would otherwise give them the data.
func (s *server) adminNeedsLogin(onLoopback bool) bool {
	return !onLoopback || s.config.HTTP.Login != "" || len(s.config.ZooKeeper.RequireAuth) > 0
}

// hasAdminLogin reports whether anybody can log in at the admin address.
func (s *server) hasAdminLogin() bool {
	return s.config.HTTP.Login != "" || s.config.HTTP.RootACL || s.config.ZooKeeper.SuperDigest != ""
}

// disabledOperations returns the operations that the configuration turns off, each with a hint.
func (s *server) disabledOperations() map[string]string {
	c, disabled := s.config, map[string]string{}
	for _, operation := range []struct {
		name, path string
		disabled   bool
	}{
		{admin.OperationMembers, "http.disableMembers", c.HTTP.DisableMembers},
		{admin.OperationBackup, "http.disableBackup", c.HTTP.DisableBackup},
		{admin.OperationRestore, "http.disableRestore", c.HTTP.DisableRestore},
	} {
		if operation.disabled {
			disabled[operation.name] = "set " + s.enablingSetting(operation.path) + " and restart the node"
		}
	}
	return disabled
}

// enablingSetting returns the setting that undoes one such as http.disableBackup. ZooKeeper's settings
// say what is enabled, and ours say what is disabled.
func (s *server) enablingSetting(path string) string {
	return s.config.Example(path, strconv.FormatBool(s.config.ZooCfg != nil))
}

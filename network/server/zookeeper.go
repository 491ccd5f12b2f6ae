package server

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"

	"quorumlab/network/server/internal/auditfile"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/zookeeper"
)

// newPort creates the component that serves ZooKeeper's clients, according to the configuration and
// the given protocol parameters. It logs a warning if the configuration leaves client access
// unprotected.
func (s *server) newPort(parameters map[string]string) (*zkport.Port, error) {
	c, z := s.config, &s.config.ZooKeeper
	config := zkport.Config{
		Words: z.Words, SuperDigest: z.SuperDigest, Data: c.Data, DataLog: c.DataLog, Log: s.log,
		RequireAuth: z.RequireAuth, AcceptsClients: func() bool { return !s.awaitsRestore.Load() },
		Limits: zkport.Limits{
			Packet: int32(z.Packet), Connections: s.maxSessionConnections(), PerAddress: z.PerAddress, Requests: z.Requests, RequestBytes: c.DriverLimits().MaxRequestBytes,
		},
	}
	s.configureAccess(&config)
	config.UsesPrometheusNames = c.Listen.Metrics != ""
	config.DigestMismatches = func() uint64 { return s.admin.DigestMismatches() } // s.admin is not set yet.
	if config.Words == nil {
		config.Words = []string{"srvr"}
	}
	config.Settings = describeSettings(c, parameters)
	if z.Audit != "" {
		file, err := auditfile.Open(auditfile.Config{Name: z.Audit, Files: z.AuditFiles, FileBytes: int64(z.AuditFileBytes), Log: s.log})
		if err != nil {
			return nil, c.ErrorAt("$.zookeeper.audit", "a file that can be written", "%v", err)
		}
		s.closers = append(s.closers, file)
		s.audit, config.Audit = file, file
	}
	s.warnOfOpenClientPort()
	config.TLS = s.clientTLSConfig()
	return zkport.New(config), nil
}

// warnOfOpenClientPort logs what others can do at the clients' ports, unless those are on the loopback interface.
func (s *server) warnOfOpenClientPort() {
	c, z := s.config, &s.config.ZooKeeper
	requireLogin := "zookeeper: {requireAuth: [sasl]}"
	if c.ZooCfg != nil {
		requireLogin = "sessionRequireClientSASLAuth=true"
	}
	isPlain := hasPlainClientPort(c)
	if isPlain {
		s.log.Warn("anybody on the way to the clients' port can read data and passwords, and take over a connection", "clients", c.Listen.Clients,
			"hint", "let clients use TLS ("+describeClientTLS(c)+"), or listen at an address that only they reach")
	}
	s.warnOfPlaintextKerberos()
	isLocal := isLoopback(c.Listen.Clients) && (z.Secure == "" || isLoopback(z.Secure))
	if !isLocal && !requiresSecret(z) && (isPlain || z.ClientAuth == "want" || z.ClientAuth == "none") {
		s.log.Warn("anybody who reaches the clients' port can change all nodes without an ACL",
			"hint", "require a login ("+requireLogin+"), or TLS with certificates ("+c.SettingSyntax("zookeeper.clientAuth", "need")+")")
	}
}

// hasPlainClientPort reports whether clients on other machines can connect without TLS.
func hasPlainClientPort(c *nodeconfig.Config) bool {
	return clientTransport(&c.ZooKeeper) != zkport.Secure && !isLoopback(c.Listen.Clients)
}

// describeClientTLS names the settings that make all clients use TLS, for a hint.
func describeClientTLS(c *nodeconfig.Config) string {
	if c.ZooCfg != nil {
		return "secureClientPort as the only port for clients, with ssl.keyStore.location, ssl.trustStore.location, and ssl.clientAuth=none if they have no certificates"
	}
	return "zookeeper.tls, with zookeeper.clientAuth: none if they have no certificates"
}

// requiresSecret reports whether every client must log in with a password or a certificate that the server
// verifies. The schemes digest and ip do not count, because any client can log in with them.
func requiresSecret(z *nodeconfig.ZooKeeper) bool {
	return len(z.RequireAuth) > 0 && !slices.Contains(z.RequireAuth, "digest") && !slices.Contains(z.RequireAuth, "ip")
}

// describeSettings returns the settings that the four-letter word conf shows, in ZooKeeper's units.
func describeSettings(c *nodeconfig.Config, parameters map[string]string) string {
	portOf := func(address string) string {
		_, port, _ := net.SplitHostPort(address)
		return cmp.Or(port, "-1") // This is how ZooKeeper shows a closed port.
	}
	milliseconds := func(parameter string) int64 {
		ticks, _ := strconv.ParseInt(parameters[parameter], 10, 64) // The protocol has validated the number.
		return ticks * c.Tick.Milliseconds()
	}
	plain, secure, tick := c.Listen.Clients, c.ZooKeeper.Secure, c.Tick.Milliseconds()
	if clientTransport(&c.ZooKeeper) == zkport.Secure {
		plain, secure = "", plain
	}
	if c.ZooCfg != nil {
		tick = int64(c.ZooCfg.TickTime)
	}
	text := fmt.Sprintf("clientPort=%s\nsecureClientPort=%s\ndataDir=%s\ndataLogDir=%s\n", portOf(plain), portOf(secure), c.Data, cmp.Or(c.DataLog, c.Data))
	text += fmt.Sprintf("tickTime=%d\nmaxClientCnxns=%d\nminSessionTimeout=%d\nmaxSessionTimeout=%d\nserverId=%d\n",
		tick, c.ZooKeeper.PerAddress, milliseconds("minSessionTimeout"), milliseconds("maxSessionTimeout"), zookeeper.ServerNumber(c.ID))
	if len(c.Peers) == 0 {
		return text
	}
	for _, name := range []string{"initLimit", "syncLimit"} {
		if limit := milliseconds(name); limit > 0 { // Only Zab has these limits.
			text += fmt.Sprintf("%s=%d\n", name, (limit+tick-1)/tick)
		}
	}
	return text + "quorumPort=" + portOf(c.Listen.Peers) + "\n"
}

// clientTransport says whether ZooKeeper clients use TLS at the server's main client port, as
// opposed to its optional second, TLS-only port.
func clientTransport(z *nodeconfig.ZooKeeper) zkport.Transport {
	switch {
	case z.Unified:
		return zkport.Unified
	case z.TLS == nil || z.Secure != "":
		return zkport.Plain
	}
	return zkport.Secure
}

// listenForZooKeeperClients opens the client address, and the separate address for TLS if there is one.
func (s *server) listenForZooKeeperClients() (err error) {
	z := &s.config.ZooKeeper
	if s.clientListener, err = s.listen("$.listen.clients", s.config.Listen.Clients, &s.portListeners); err != nil {
		return err
	}
	go s.port.Serve(s.clientListener, clientTransport(z))
	if z.Secure == "" {
		return nil
	}
	secure, err := s.listen("$.zookeeper.secure", z.Secure, &s.portListeners)
	if err == nil {
		go s.port.Serve(secure, zkport.Secure)
	}
	return err
}

// reopenAuditLog lets the audit log, if there is one, continue in a new file after logrotate has renamed it.
func (s *server) reopenAuditLog() {
	if s.audit == nil {
		return
	}
	if err := s.audit.Reopen(); err != nil {
		s.log.Error("the audit log cannot be opened again, and continues in the old file", "error", err)
	}
}

// maxSessionConnections returns how many ZooKeeper clients may be connected at once: the configured
// number, unless the process has too few file descriptors for that.
func (s *server) maxSessionConnections() int {
	configured, possible := s.config.ZooKeeper.Connections, s.connectionLimits.Clients-zkport.SpareConnections
	if configured > possible {
		s.log.Warn("the limit on open files allows fewer clients than are configured (maxCnxns)", "configured", configured, "allowed", possible,
			"hint", "raise it with ulimit -n, or with LimitNOFILE in a systemd unit")
	}
	return min(cmp.Or(configured, possible), possible)
}

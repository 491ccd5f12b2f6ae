package server

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
)

// listen opens a TCP listener at address, and appends it to closers. yamlPath locates the address
// in the configuration, for error messages.
func (s *server) listen(yamlPath, address string, closers *[]io.Closer) (net.Listener, error) {
	listener, err := s.bind(address, closers)
	if err != nil {
		return nil, s.config.ErrorAt(yamlPath, s.bindHint(yamlPath, address, err), "%v", err)
	}
	return listener, nil
}

// bind opens a TCP listener at address, and appends it to closers. If the address is in use, bind
// retries briefly, because another cluster that is starting on this machine may be testing whether it
// is free.
func (s *server) bind(address string, closers *[]io.Closer) (net.Listener, error) {
	for deadline := time.Now().Add(300 * time.Millisecond); ; time.Sleep(10 * time.Millisecond) {
		listener, err := listenTCP(address)
		if err == nil {
			*closers = append(*closers, listener)
			return listener, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(deadline) {
			return nil, err
		}
	}
}

// The timeouts of an HTTP connection.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 30 * time.Second
	idleTimeout       = 2 * time.Minute
)

// maxHTTPClients is the default maximum number of open HTTP connections at the address on which the node
// serves clients.
const maxHTTPClients = 4096

// serveHTTP starts a goroutine that serves the HTTP requests at the given listener until the server
// closes.
func (s *server) serveHTTP(listener net.Listener, handler http.Handler) {
	httpServer := &http.Server{
		Handler: handler, ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: readTimeout, IdleTimeout: idleTimeout,
		MaxHeaderBytes: 16 << 10, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), ConnContext: admin.WithConnection,
	}
	s.httpServers = append(s.httpServers, httpServer)
	go func() {
		if err := httpServer.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			s.fatalErrors <- err
		}
	}()
}

// httpAddress returns the address at which an HTTP listener is opened. An address without a host means
// loopback, not all interfaces.
func httpAddress(address string) string {
	if host, port, err := net.SplitHostPort(address); err == nil && host == "" {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// listensOnLoopback reports whether only this machine can reach a listener.
func listensOnLoopback(listener net.Listener) bool {
	if joined, ok := listener.(*multiListener); ok {
		return !slices.ContainsFunc(joined.listeners, func(l net.Listener) bool { return !listensOnLoopback(l) })
	}
	return isLoopback(listener.Addr().String())
}

// listenForCommands opens the node's address for clients, and accepts their state machine commands
// there over HTTP (POST /v1/command). It is used for every protocol except ZooKeeper's.
func (s *server) listenForCommands() (err error) {
	c, z := s.config, &s.config.ZooKeeper
	if s.clientListener, err = s.listen("$.listen.clients", httpAddress(c.Listen.Clients), &s.closers); err != nil {
		return err
	}
	isLocal, requiresTLS := listensOnLoopback(s.clientListener), clientTransport(z) == zkport.Secure
	needsCertificate := requiresTLS && cmp.Or(z.ClientAuth, "need") == "need"
	if !isLocal && !requiresTLS {
		s.log.Warn("anybody on the way to the clients' port can read data and passwords", "address", s.clientListener.Addr().String(),
			"hint", "let clients use TLS ("+describeClientTLS(c)+")")
	}
	if !isLocal && c.HTTP.Login == "" && !needsCertificate {
		s.log.Warn("anybody who reaches this address can read, change and delete everything", "address", s.clientListener.Addr().String(),
			"hint", "set "+c.SettingSyntax("http.login", "NAME:PASSWORD")+", or listen on 127.0.0.1")
	}
	listener := s.clientListener
	if c.HTTP.Login != "" || requiresTLS {
		listener = tcp.ThrottleListener(listener)
	}
	s.commandListener = tcp.LimitListener(listener, s.maxCommandConnections())
	s.serveHTTP(withTLS(s.commandListener, s.clientTLSConfig(), z.Unified), s.admin.GuardClients(s.admin.ClientHandler()))
	return nil
}

// maxCommandConnections returns how many connections the clients' HTTP port keeps open.
func (s *server) maxCommandConnections() int {
	if s.config.ZooKeeper.Connections > 0 {
		return s.maxSessionConnections()
	}
	return min(s.connectionLimits.Clients, maxHTTPClients)
}

// listenForAdmins opens the address of the HTTP API for operators, if the configuration has one,
// and serves that API.
func (s *server) listenForAdmins() error {
	c := s.config
	if c.Listen.Admin == "" {
		return nil
	}
	listener, err := s.listen("$.listen.admin", httpAddress(c.Listen.Admin), &s.closers)
	if problem, ok := errors.AsType[*nodeconfig.Problem](err); ok && c.ZooCfg != nil && c.ZooCfg.HasDefaultAdminPort {
		// Several servers on one machine all have this default, and a ZooKeeper ensemble carries on, too.
		s.log.Warn("the server runs without an admin port", "error", problem.Message, "hint", "set admin.serverPort to a free port, or admin.enableServer=false")
		return nil
	} else if err != nil {
		return err
	}
	access := admin.Access{
		NeedsLogin: s.adminNeedsLogin(listensOnLoopback(listener)), Disabled: s.disabledOperations(),
		HostHint: "use the node's address, log in, or set " + c.SettingSyntax("http.hosts", "NAME"),
	}
	if access.NeedsLogin && !s.hasAdminLogin() {
		if access.OwnerFolder, err = filepath.Abs(c.Data); err != nil {
			return err
		}
		s.ownerLogin = adminapi.NewOwnerLogin()
		access.Owner = s.ownerLogin
		access.LoginHint = "this node's only login is in the file " + adminapi.OwnerFileName + " of its data folder: run the command on its machine as the folder's owner, " +
			"use curl -H @FILE, or set " + c.SettingSyntax("http.login", "NAME:PASSWORD") + " and restart the node"
	}
	handler := s.admin.AdminHandler()
	if s.port != nil {
		mux := http.NewServeMux()
		mux.Handle("/", handler)
		mux.Handle("GET /commands/", s.port.Commands(admin.IsAuthorized))
		for _, route := range admin.SnapshotCommands {
			mux.Handle(route, handler)
		}
		handler = mux
		access.IsPublic, access.Audit = zkport.IsPublicCommand, s.port.AuditAdmin
		if access.IsAdministrator = s.port.IsSuperuser; c.HTTP.RootACL {
			access.OwnsRoot = s.port.OwnsRoot
		}
	}
	s.adminListener = tcp.LimitListener(tcp.ThrottleListener(listener), s.connectionLimits.Admin)
	s.serveHTTP(s.withAdminTLS(s.adminListener), s.admin.GuardAdmin(handler, access))
	return nil
}

// adminNeedsLogin reports whether callers of the admin HTTP API must log in. onLoopback says whether that API listens
// only on loopback. Even there a local user must not get around ACLs, or logins of any kind, by a backup.
func (s *server) adminNeedsLogin(onLoopback bool) bool {
	c, z := s.config, &s.config.ZooKeeper
	clientsLogIn := nodeconfig.IsZooKeeper(c.Protocol) || len(z.RequireAuth) > 0 || z.SASL.JAAS != "" || z.SuperSubject != "" || z.TLS != nil && z.ClientAuth != "none"
	peersLogIn := c.TLS != nil || z.SASL.Peers != nil
	return !onLoopback || s.hasAdminLogin() || clientsLogIn || peersLogIn || c.Admin.NeedClientAuth && c.Admin.Unified
}

// hasAdminLogin reports whether the configuration provides any way to log in to the operators' HTTP
// API.
func (s *server) hasAdminLogin() bool {
	return s.config.HTTP.Login != "" || s.config.HTTP.RootACL || s.config.ZooKeeper.SuperDigest != ""
}

// saveOwnerLogin puts the owner's login, if there is one, into the data folder, which the node must have locked.
// It need not be durable, because it ends with the process.
func (s *server) saveOwnerLogin() {
	name := filepath.Join(s.config.Data, adminapi.OwnerFileName)
	if content, _ := os.ReadFile(name); bytes.Equal(content, s.ownerLogin.FileContent()) { // The node has restarted in the same process.
		return
	}
	os.Remove(name) // A new file has the right mode, and no other link.
	if s.ownerLogin == "" {
		return
	}
	file, err := privatefile.Open(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err == nil {
		_, err = file.Write(s.ownerLogin.FileContent())
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		s.log.Warn("nobody can log in at the admin address", "error", err, "hint", "set "+s.config.SettingSyntax("http.login", "NAME:PASSWORD"))
	}
}

// disabledOperations maps each admin operation that the configuration turns off to a hint on how to
// turn it on.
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

// enablingSetting returns the line that an operator must add to the configuration to turn on a
// disabled admin operation, for use in an error message. yamlPath names the setting that disables
// the operation, such as http.disableBackup. If the server was configured with a YAML file, the
// line sets that setting to false. If it was configured with a zoo.cfg, the line sets ZooKeeper's
// corresponding "enabled" setting to true.
func (s *server) enablingSetting(yamlPath string) string {
	return s.config.SettingSyntax(yamlPath, strconv.FormatBool(s.config.ZooCfg != nil))
}

// isLoopback reports whether only this machine can reach an address.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

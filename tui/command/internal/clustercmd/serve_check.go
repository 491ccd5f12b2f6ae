package clustercmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// startPlan is what a node finds out before it opens anything.
type startPlan struct {
	protocol   protocols.Protocol
	parameters map[string]string
	// hasLog says that the node has run before, and keeps its data.
	hasLog bool
	// awaitsRestore says that the node accepts no clients until a backup has been restored.
	awaitsRestore bool
}

// plan makes every check that needs no port and changes no file. Both a real start and `serve --check`
// begin with it, so they refuse the same configurations in the same way.
func (s *server) plan() (p startPlan, err error) {
	c := s.config
	if err := c.CheckFlags(); err != nil {
		return p, err
	}
	if p.protocol, p.parameters, err = s.app.serveProtocol(c); err != nil {
		return p, err
	}
	if s.machine, err = s.machineOf(p.protocol, p.parameters); err != nil {
		return p, err
	}
	if _, err := s.loadIdentity("$.tls", c.TLS); err != nil {
		return p, err
	}
	if _, err := s.loadIdentity("$.zookeeper.tls", c.ZooKeeper.TLS); err != nil {
		return p, err
	}
	if s.connections, err = tcp.DivideDescriptors(tcp.OpenFilesMax(), len(c.Peers), c.DriverLimits()); err != nil {
		return p, cli.UsageError("raise the limit with ulimit -n, or with LimitNOFILE in a systemd unit", "%w", err)
	}
	if err := checkListeners(c); err != nil {
		return p, err
	}
	if err := checkWritable(c.ZooKeeper.Audit); err != nil {
		return p, c.Wrong("$.zookeeper.audit", "the user that runs the node must be able to write there", "the audit log cannot be written: %v", err)
	}
	p.hasLog, err = wal.New(c.Data, wal.Options{Identity: diskIdentity(c, p.protocol, p.parameters), LogDir: c.DataLog}).Check()
	if errors.Is(err, wal.ErrLogMisplaced) {
		return p, cli.UsageError("", "%w", err)
	}
	if err = cmp.Or(err, checkWritable(c.Data), checkWritable(c.DataLog)); err != nil {
		return p, failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	_, err = os.Stat(s.awaitsRestoreFile())
	if p.awaitsRestore = err == nil || c.AwaitRestore && !p.hasLog; p.awaitsRestore || p.hasLog {
		return p, nil
	}
	return p, s.refuseZooKeeperData()
}

// loadIdentity reads the certificates that the setting at a path names. It returns nil if files is nil.
func (s *server) loadIdentity(path string, files *nodeconfig.TLS) (*tcp.Identity, error) {
	if files == nil {
		return nil, nil
	}
	identity, err := tcp.NewIdentity(files.Certificate, files.Key, files.Authority, s.log)
	if err != nil {
		return nil, s.config.Wrong(path, "files in PEM; relative names start from the folder in which the program was started", "%v", err)
	}
	return identity, nil
}

// checkWritable returns why this process could not write a file or folder, or create it. An empty
// path is not an error.
func checkWritable(path string) error {
	const writable = 2 // This is W_OK of access(2).
	for path != "" {
		err := syscall.Access(path, writable)
		if err == nil {
			return nil
		}
		if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
			return fmt.Errorf("%s: %w\n  hint: the user that runs the node must be able to write to the folder and to all that is in it", path, err)
		}
		path = filepath.Dir(path)
	}
	return nil
}

// checkListeners refuses two listeners that would need the same address.
func checkListeners(c *nodeconfig.Config) error {
	clients := c.Listen.Clients
	if !nodeconfig.Znodes(c.Protocol) {
		clients = httpAddress(clients)
	}
	addresses := map[string]string{
		"$.listen.peers": c.Listen.Peers, "$.listen.clients": clients, "$.listen.admin": httpAddress(c.Listen.Admin), "$.zookeeper.secure": c.ZooKeeper.Secure,
	}
	isWildcard := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	paths := slices.Sorted(maps.Keys(addresses))
	for i, path := range paths {
		host, port, _ := net.SplitHostPort(addresses[path])
		for _, other := range paths[i+1:] {
			otherHost, otherPort, _ := net.SplitHostPort(addresses[other])
			if port != "" && port != "0" && port == otherPort && (host == otherHost || isWildcard(host) || isWildcard(otherHost)) {
				return c.Wrong(path, "give each listener a port of its own", "the port %s is used twice", port)
			}
		}
	}
	return nil
}

// checkOnly validates a configuration and prints what a node would do with it.
func (l *app) checkOnly(c *nodeconfig.Config, options serveOptions) error {
	s := &server{app: l, config: c, options: options, log: slog.New(slog.DiscardHandler)}
	plan, err := s.plan()
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(l.Out, 0, 0, 2, ' ', 0)
	for _, row := range slices.Concat(s.describeNode(plan), s.describeListeners()) {
		fmt.Fprintf(w, "%s\t%s\n", row[0], row[1])
	}
	if c.ZooCfg != nil {
		fmt.Fprintln(w)
		for _, setting := range c.ZooCfg.Settings {
			fmt.Fprintf(w, "%s\t%s\t%s\n", setting.Support, setting.Place, strings.TrimSpace(setting.Text+"  "+setting.Note))
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	l.Hint("The configuration is valid. No port was opened, and the log was not read.")
	return nil
}

// describeNode returns rows of a name and a text about the node's place in its cluster, and its data.
func (s *server) describeNode(plan startPlan) [][2]string {
	c := s.config
	members := c.Members
	if members == nil {
		members = c.Nodes()
	}
	rows := [][2]string{
		{"node", fmt.Sprintf("%d of the cluster %s, with the protocol %s", c.ID, c.Cluster, c.Protocol)},
		{"voters", joinNodes(members) + ", if the cluster is new"},
	}
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		rows = append(rows, [2]string{fmt.Sprintf("peer %d", id), c.Peers[id]})
	}
	data := c.Data + ", which is new"
	if plan.hasLog {
		data = c.Data + ", which has this node's data"
	}
	if plan.awaitsRestore {
		data += "; no client is accepted until a backup has been restored"
	}
	var parameters []string
	for _, name := range slices.Sorted(maps.Keys(plan.parameters)) {
		if name != "servers" {
			parameters = append(parameters, name+"="+plan.parameters[name])
		}
	}
	return append(rows,
		[2]string{"data", data}, [2]string{"log", cmp.Or(c.DataLog, c.Data)}, [2]string{"audit log", cmp.Or(c.ZooKeeper.Audit, "none")},
		[2]string{"tick", c.Tick.String()}, [2]string{"parameters", strings.Join(parameters, " ")})
}

// describeListeners returns rows of a name and a text about each port and its protection.
func (s *server) describeListeners() (rows [][2]string) {
	c, z := s.config, &s.config.ZooKeeper
	add := func(name, address, protection string) {
		if address != "" {
			rows = append(rows, [2]string{name + " port", address + ", " + protection})
		}
	}
	if c.TLS != nil {
		add("peer", c.Listen.Peers, "with mutual TLS")
	} else {
		add("peer", c.Listen.Peers, "without TLS: anybody who reaches it can act as a server")
	}
	login, withTLS := "no login is needed", "with TLS (client certificates: "+cmp.Or(z.ClientAuth, "need")+"); "
	if len(z.RequireAuth) > 0 {
		login = "clients must log in by " + strings.Join(z.RequireAuth, " or ")
	}
	switch {
	case !nodeconfig.Znodes(c.Protocol) && c.HTTP.Login != "":
		add("client", httpAddress(c.Listen.Clients), "HTTP; a login is needed")
	case !nodeconfig.Znodes(c.Protocol):
		add("client", httpAddress(c.Listen.Clients), "HTTP; "+login)
	case z.Unified:
		add("client", c.Listen.Clients, "without or "+withTLS+login)
	case z.TLS != nil && z.Secure == "":
		add("client", c.Listen.Clients, withTLS+login)
	default:
		add("client", c.Listen.Clients, "without TLS; "+login)
	}
	add("secure client", z.Secure, withTLS+login)
	admin := "no login is needed"
	if needsLogin := s.adminNeedsLogin(isLoopback(httpAddress(c.Listen.Admin))); needsLogin && !s.hasAdminLogin() {
		admin = "only health and metrics, because no login is configured"
	} else if needsLogin {
		admin = "all but health and metrics need a login"
	}
	if disabled := slices.Sorted(maps.Keys(s.disabledOperations())); len(disabled) > 0 {
		admin += "; disabled: " + strings.Join(disabled, ", ")
	}
	add("admin", httpAddress(c.Listen.Admin), admin)
	return rows
}

// logSettings logs the settings of a zoo.cfg that have no effect.
func (s *server) logSettings() {
	if s.config.ZooCfg == nil {
		return
	}
	var harmless []string
	for _, setting := range s.config.ZooCfg.Settings {
		switch setting.Support {
		case nodeconfig.Harmless:
			harmless = append(harmless, setting.Text)
		case nodeconfig.Unsupported, nodeconfig.Unknown:
			s.log.Warn("an "+string(setting.Support)+" setting has no effect", "setting", setting.Text, "place", setting.Place,
				"hint", cmp.Or(setting.Note, "quorumlab serve --settings lists all settings"))
		}
	}
	if len(harmless) > 0 {
		s.log.Info("some settings are not needed by this server", "settings", strings.Join(harmless, " "))
	}
}

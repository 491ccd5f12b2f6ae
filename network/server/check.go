package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// Check validates a node's configuration without starting the node, and writes a description of the
// node to w. It opens no port and changes no file, so it may be called while the node runs. It
// rejects a bad configuration with the same error as Run, and also what Run only warns of: a certificate that others
// would refuse, and too little room for the node's tree. If the data folder has an earlier format, it asks the peers
// for their versions, and rejects an upgrade while one runs that this program cannot work with.
func Check(w io.Writer, protocol protocols.Protocol, config *nodeconfig.Config) error {
	s := newServer(protocol, config, []Option{WithLogOutput(io.Discard)})
	plan, err := s.preflight()
	if err := cmp.Or(err, plan.badCertificate); err != nil {
		return err
	}
	upgradeRows, err := s.checkUpgrade(plan)
	if err != nil {
		return err
	}
	treeRows, err := s.checkTree(plan)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range slices.Concat(s.describeNode(plan), upgradeRows, treeRows, s.describeListeners(), s.describeAccess()) {
		fmt.Fprintf(table, "%s\t%s\n", row[0], row[1])
	}
	if config.ZooCfg != nil {
		fmt.Fprintln(table)
		for _, setting := range config.ZooCfg.Settings {
			fmt.Fprintf(table, "%s\t%s\t%s\n", setting.Support, setting.Place, strings.TrimSpace(setting.Text+"  "+setting.Note))
		}
	}
	return table.Flush()
}

// ErrEarlierVersion is wrapped by the error of Check if the cluster cannot be upgraded one server at a time.
var ErrEarlierVersion = errors.New("an earlier version that cannot work with this one")

// checkUpgrade returns a row for the report if an earlier program has last used the data folder.
func (s *server) checkUpgrade(plan startPlan) ([][2]string, error) {
	const advice = "take a backup with the earlier program, stop all servers, and only then start them with this one"
	c := s.config
	options, err := s.diskOptions(plan.parameters)
	if err != nil {
		return nil, err
	}
	store := wal.New(c.Data, options)
	if hasLog, err := store.Check(); err != nil || !hasLog || store.Format() == wal.FormatVersion {
		return nil, err
	}
	peers := tcp.Config{Cluster: c.Cluster, Peers: c.Peers, Dial: s.withPeerLogin(dialPeer), TLS: s.peerIdentity()}
	if nodes := tcp.FindOtherVersions(context.Background(), peers); len(nodes) > 0 {
		return nil, failure(fmt.Errorf("the servers %v run %w, so do not restart them in turn\n  hint: %s", nodes, ErrEarlierVersion, advice))
	}
	text := fmt.Sprintf("the first start raises the folder from format %d to %d, which the earlier program refuses", store.Format(), wal.FormatVersion)
	if len(c.Peers) > 0 {
		text += ". Its servers cannot work with this one: " + advice + "; see network/server/runbooks/upgrade.md"
	}
	return [][2]string{{"upgrade", text}}, nil
}

// describeNode returns rows (heading and text) that describe the node's cluster, its data folder
// and its protocol's parameters, for the report of a configuration check.
func (s *server) describeNode(plan startPlan) [][2]string {
	c := s.config
	var voters []string
	for _, id := range c.Nodes() {
		if c.Members == nil || slices.Contains(c.Members, id) {
			voters = append(voters, fmt.Sprint(id))
		}
	}
	rows := [][2]string{
		{"node", fmt.Sprintf("%d of the cluster %s, with the protocol %s", c.ID, c.Cluster, c.Protocol)},
		{"voters", strings.Join(voters, ",") + ", if the cluster is new"},
	}
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		rows = append(rows, [2]string{fmt.Sprintf("peer %d", id), c.Peers[id]})
	}
	data := c.Data + ", which is new"
	if plan.hasLog {
		data = c.Data + ", which has this node's data"
	}
	if t := plan.takeover; t != nil {
		data += fmt.Sprintf("; ZooKeeper's data is taken over, and this server's copy ends at zxid %#x", t.offer.Zxid)
		for _, flaw := range t.flaws {
			data += "; " + flaw.err.Error()
		}
	} else if plan.zooKeeperRuns != nil {
		data += "; ZooKeeper's data is taken over, but was not checked: " + plan.zooKeeperRuns.Error()
	} else if plan.awaitsRestore {
		data += "; no client is accepted until a backup has been restored"
	}
	var parameters []string
	for _, name := range slices.Sorted(maps.Keys(plan.parameters)) {
		if name != "servers" && name != "copyZxid" && name != "copyStates" && name != "copyAwaited" {
			parameters = append(parameters, name+"="+plan.parameters[name])
		}
	}
	return append(rows,
		[2]string{"data", data}, [2]string{"log", cmp.Or(c.DataLog, c.Data)}, [2]string{"audit log", cmp.Or(c.ZooKeeper.Audit, "none")},
		[2]string{"tick", c.Tick.String()}, [2]string{"parameters", strings.Join(parameters, " ")})
}

// describeListeners returns rows (heading and text) that describe each port and its protection, for
// the report of a configuration check.
func (s *server) describeListeners() (rows [][2]string) {
	c, z := s.config, &s.config.ZooKeeper
	add := func(name, address, protection string) {
		if address != "" {
			rows = append(rows, [2]string{name + " port", address + ", " + protection})
		}
	}
	if c.TLS != nil {
		add("peer", c.Listen.Peers, describePeerTLS(c.PeerTLS))
	} else if z.SASL.Peers != nil && z.SASL.Peers.RequiresLogin {
		add("peer", c.Listen.Peers, "without TLS; servers must log in by SASL")
	} else {
		add("peer", c.Listen.Peers, "without TLS; a server must listen at its configured address")
	}
	login, withTLS := "no login is needed", "with TLS (client certificates: "+cmp.Or(z.ClientAuth, "need")+"); "
	if len(z.RequireAuth) > 0 {
		login = "clients must log in by " + strings.Join(z.RequireAuth, " or ")
	}
	if !nodeconfig.IsZooKeeper(c.Protocol) && c.HTTP.Login != "" {
		login = "a login is needed"
	}
	switch {
	case !nodeconfig.IsZooKeeper(c.Protocol) && z.TLS == nil:
		add("client", httpAddress(c.Listen.Clients), "HTTP; "+login)
	case !nodeconfig.IsZooKeeper(c.Protocol) && z.Unified:
		add("client", httpAddress(c.Listen.Clients), "HTTP without or "+withTLS+login)
	case !nodeconfig.IsZooKeeper(c.Protocol):
		add("client", httpAddress(c.Listen.Clients), "HTTP "+withTLS+login)
	case z.Unified:
		add("client", c.Listen.Clients, "without or "+withTLS+login)
	case z.TLS != nil && z.Secure == "":
		add("client", c.Listen.Clients, withTLS+login)
	default:
		add("client", c.Listen.Clients, "without TLS; "+login)
	}
	add("secure client", z.Secure, withTLS+login)
	scrapes := nodeconfig.Admin{TLS: c.Metrics.TLS, Unified: c.Metrics.Unified, NeedClientAuth: cmp.Or(c.Metrics.ClientAuth, "need") == "need"}
	add("metrics", httpAddress(c.Listen.Metrics), describeAdminTLS(scrapes)+"only /metrics; no login is needed")
	admin := "no login is needed"
	if needsLogin := s.adminNeedsLogin(isLoopback(httpAddress(c.Listen.Admin))); needsLogin && !s.hasAdminLogin() {
		admin = "all but health, metrics and statistics are only for the owner of the data folder, because no login is configured"
	} else if needsLogin {
		admin = "all but health, metrics and statistics need a login"
	}
	if disabled := slices.Sorted(maps.Keys(s.disabledOperations())); len(disabled) > 0 {
		admin += "; disabled: " + strings.Join(disabled, ", ")
	}
	add("admin", httpAddress(c.Listen.Admin), describeAdminTLS(c.Admin)+admin)
	return rows
}

package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/recorded"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// A process runs successive incarnations of its node: when the peers change, the node
// starts afresh from its disk, as after a restart, while its doors stay open.

// live begins an incarnation with the current configuration: it finds out how the cluster
// began, and starts the node.
func (s *server) live(ctx context.Context) error {
	c := s.config
	protocol, parameters, err := s.app.serveProtocol(c)
	if err != nil {
		return err
	}
	codec, err := recorded.NewCodec(s.app.Catalog)
	if err != nil {
		return cli.InternalError(err)
	}
	disk := wal.Options{
		Codec: codec, Identity: diskIdentity(c, protocol, parameters), LogDir: c.DataLog,
		Forced:  s.door.ObserveFsync,
		Monitor: s.disk,
		Damaged: func(file, what string) { s.log.Warn("a file "+what, "file", file) },
	}
	driver := tcp.Config{
		Cluster: c.Cluster, Format: formatOf(c, protocol, parameters), Self: c.ID, Peers: c.Peers, Links: protocol.Links,
		Codec: codec, Observe: []func(tcp.Step){s.door.Observe, s.tellRole}, Log: s.log,
		Limits: c.DriverLimits().WithTimeouts(protocol.Timeouts.Durations(parameters, c.Tick)),
	}
	driver.Limits.Strangers = s.connections.Unauthenticated
	if nodeconfig.Znodes(protocol.Name) {
		driver.Observe = append(driver.Observe, s.port.Observe)
		driver.Wall = func(ahead time.Duration) protocols.Command { return zookeeper.WallClock(ahead) }
	}
	s.options.suffer(&driver, &disk)
	s.protectData(c.Data)
	s.protectData(c.DataLog)
	store := wal.New(c.Data, disk)
	s.life = []io.Closer{store}
	driver.Disk, driver.Label = store, store
	if driver.TLS, err = s.loadIdentity("$.tls", c.TLS); err != nil {
		return err
	}
	if c.Listen.Peers != "" {
		if driver.Listener, err = s.listen("$.listen.peers", c.Listen.Peers, &s.life); err != nil {
			return err
		}
	}
	life := s.lifeOf(parameters)
	if life.Members, err = s.found(ctx, &driver); err != nil {
		return err
	}
	life.Nodes = slices.Sorted(slices.Values(append(c.Nodes(), driver.Founding.Gone(c.ID, c.Peers)...)))
	return s.begin(&driver, life)
}

// formatOf names the protocol and its terms. Both the folder and the peers refuse a node whose terms
// have been edited.
func formatOf(c *nodeconfig.Config, protocol protocols.Protocol, parameters map[string]string) string {
	return strings.TrimSpace(protocol.Name + " " + protocol.FixedSettings(c.Tick, parameters))
}

// diskIdentity says whose data a folder holds.
func diskIdentity(c *nodeconfig.Config, protocol protocols.Protocol, parameters map[string]string) string {
	return fmt.Sprintf("%s node %d, %s", c.Cluster, c.ID, formatOf(c, protocol, parameters))
}

// lifeOf describes an incarnation, as a trace does.
func (s *server) lifeOf(parameters map[string]string) *trace.Live {
	c := s.config
	return &trace.Live{
		Cluster: c.Cluster, Protocol: c.Protocol, Self: c.ID, Nodes: c.Nodes(), Members: c.Members, Machine: s.machine, Tick: c.Tick, Parameters: parameters,
	}
}

// machineOf names the state machine for a protocol: a journal if it has one log that it can show, else
// the plain store that all protocols accept. The error says why no node can be made.
func (s *server) machineOf(protocol protocols.Protocol, parameters map[string]string) (string, error) {
	life := s.lifeOf(parameters)
	life.Machine = "kv"
	node, err := s.newNode(life)
	if _, logs := protocols.As[protocols.UncommittedLog](node); nodeconfig.Znodes(protocol.Name) || logs && protocol.NewMachine == nil {
		return "journal", err
	}
	return "kv", err
}

// newNode makes the node of a life.
func (s *server) newNode(life *trace.Live) (protocols.Node, error) {
	node, err := recorded.NewNode(s.app.Catalog, life, s.options.mutant)
	if err != nil {
		return nil, s.config.Wrong(parameterPath(s.config, err), "", "%v", err)
	}
	return node, nil
}

// found finds out how the cluster began. It returns the initial voters.
func (s *server) found(ctx context.Context, driver *tcp.Config) ([]protocols.NodeID, error) {
	c := s.config
	members := c.Members
	if members == nil {
		members = c.Nodes()
	}
	var err error
	if driver.Founding, err = tcp.Found(ctx, *driver, members); err != nil {
		return nil, failure(err)
	}
	if began := driver.Founding.Members(); c.Members != nil && !slices.Equal(c.Members, began) {
		s.log.Warn("the members in the configuration are ignored: the cluster began with others, and its log has all changes since",
			"configured", c.Members, "first", began, "hint", "to change who votes: PUT /members at the admin address")
	}
	if gone := driver.Founding.Gone(c.ID, c.Peers); len(gone) > 0 {
		s.log.Info("nodes of this cluster are missing from the peers: they are presumed gone for good", "nodes", gone,
			"hint", "add those that still vote to the peers, or take their votes away: PUT /members at the admin address")
		driver.Peers = map[protocols.NodeID]string{} // of one that is alone now there were none
		maps.Copy(driver.Peers, c.Peers)
		for _, id := range gone {
			driver.Peers[id] = ""
		}
	}
	return driver.Founding.Members(), nil
}

// begin starts the node.
func (s *server) begin(driver *tcp.Config, life *trace.Live) error {
	var err error
	if driver.Node, err = s.newNode(life); err != nil {
		return err
	}
	if s.options.trace != "" {
		if err := s.record(driver, *life); err != nil {
			return err
		}
	}
	s.door.Began(life.Members)
	if s.driver, err = tcp.Start(*driver); err != nil {
		return failure(err)
	}
	s.life = append(s.life, s.driver)
	s.door.Open(s.driver)
	if s.port != nil {
		s.port.Open(s.driver)
	}
	return nil
}

// askReload requests a configuration reload, and returns once the node uses it.
func (s *server) askReload(ctx context.Context) error {
	told := make(chan error, 1)
	select {
	case s.reloads <- told:
		return <-told
	case <-ctx.Done():
		return ctx.Err()
	}
}

// reload switches to the peers now in the configuration file. If anything else has changed
// there, nothing happens, and the error says so.
func (s *server) reload(ctx context.Context) error {
	next, err := s.config.Again()
	switch {
	case err != nil:
		return err
	case !s.config.SameButPeers(next):
		return errors.New("only the peers can change while a node runs; restart it for everything else")
	case maps.Equal(s.config.Peers, next.Peers):
		return nil
	case s.door.DiskStall() != "": // The restart would hang, with the node stopped.
		return errors.New(s.door.DiskStall())
	}
	s.log.Info("the node restarts with other peers", "peers", slices.Sorted(maps.Keys(next.Peers)))
	s.handOver()
	if err := s.driver.Close(); err != nil {
		return err
	}
	closeAll(s.life)
	s.config = next
	if err := s.live(ctx); err != nil {
		s.failed <- err // it has no life to go on with
		return err
	}
	return nil
}

// handOver transfers leadership, if this node leads and there is another: that is faster
// than waiting to be missed.
func (s *server) handOver() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s.door.HandOver(ctx)
}

// protectData gives an empty data folder, made by somebody else, the mode 0700. A folder that already
// has files may be open to others on purpose, so that is only reported.
func (s *server) protectData(dir string) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() || info.Mode().Perm()&0o077 == 0 {
		return
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 || os.Chmod(dir, 0o700) != nil {
		s.log.Warn("other users have access to the data folder", "hint", "chmod 700 "+dir)
	}
}

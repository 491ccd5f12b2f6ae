package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
)

// startIncarnation starts or restarts the consensus node within this process, from its disk and
// with the current configuration.
func (s *server) startIncarnation(ctx context.Context) error {
	c := s.config
	parameters, err := Parameters(s.protocol, c)
	if err != nil {
		return err
	}
	if t := s.takeover.Load(); t != nil {
		maps.Copy(parameters, t.offer.Parameters())
	}
	disk, err := s.diskOptions(parameters)
	if err != nil {
		return err
	}
	disk.SegmentBytes = s.segmentBytes
	disk.OnSync = s.observeFsync
	disk.Monitor = s.diskMonitor
	disk.OnDamage = func(file, what string) { s.log.Warn("a file "+what, "file", file) }
	driver := tcp.Config{Dial: dialPeer, Observers: []func(tcp.Step){s.admin.Observe, s.observeNotes, s.newQuotaObserver()}, Log: s.log, Limits: c.DriverLimits()}
	if err := s.recallPeers(&driver, parameters); err != nil {
		return err
	}
	driver.OnWaiting = s.reportMissingMembers
	driver.AwaitsData = s.awaitsRestore.Load()
	driver.OnAwaitsData = s.awaitOthersData
	driver.Limits.MaxUnauthenticated = s.connectionLimits.Unauthenticated
	if nodeconfig.IsZooKeeper(c.Protocol) {
		driver.Observers = append(driver.Observers, s.observeTree, s.port.Observe, s.observeExport)
		if c.ZooCfg != nil && parameters["reconfigure"] == "yes" && c.Listen.Peers != "" {
			driver.Observers = append(driver.Observers, s.observeConfig)
		}
		disk.OnSnapshot, disk.Retention = s.port.ObserveSnapshot, s.retention()
		driver.WallClockCommand = func(ahead time.Duration) protocols.Command { return zookeeper.WallClock(ahead) }
	}
	if s.injector != nil {
		installInjector(s.injector, &driver, &disk)
	}
	s.incarnationClosers = nil
	driver.TLS = s.peerIdentity()
	if c.Listen.Peers != "" {
		if driver.Listener, err = s.listenForPeers(ctx); err != nil {
			return err
		}
	}
	s.addPeerLogins(&driver)
	return s.startDriver(ctx, realnode.Config{Identity: s.identity(parameters), Dir: c.Data, Disk: disk, Driver: driver}, s.describeIncarnation(parameters))
}

// identity returns what the node's data folder and its peers must agree with.
func (s *server) identity(parameters map[string]string) realnode.Identity {
	c := s.config
	return realnode.Identity{Protocol: s.protocol, Cluster: c.Cluster, ID: c.ID, Tick: c.Tick, Parameters: parameters}
}

// diskOptions returns the options that decide whether the node may use its data folder.
func (s *server) diskOptions(parameters map[string]string) (wal.Options, error) {
	options, err := new(s.identity(parameters)).DiskOptions()
	options.LogDir, options.IsOnlyCopy = s.config.DataLog, len(s.config.Peers) == 0
	return options, err
}

// describeIncarnation returns the settings from which the consensus node is constructed at its next
// start: its ID, its peers, its state machine and its protocol parameters.
func (s *server) describeIncarnation(parameters map[string]string) Incarnation {
	c := s.config
	return Incarnation{Self: c.ID, Nodes: c.Nodes(), Members: c.Members, Machine: s.machine, Parameters: parameters}
}

// The names of the two key-value state machines that a server can replicate. "kv" is a plain map.
// "journal" also numbers its changes and takes cheap snapshots, which backups and comparisons of
// replicas need.
const (
	machineJournal = "journal"
	machineKV      = "kv"
)

// chooseMachine returns the name of the key-value state machine to replicate. If the protocol
// exposes a single log, that is "journal", which supports backups and comparisons of replicas.
// Otherwise it is "kv", a plain map that every protocol accepts. chooseMachine constructs a trial
// node to find out, so its error also reports invalid protocol parameters.
func (s *server) chooseMachine(parameters map[string]string) (string, error) {
	incarnation := s.describeIncarnation(parameters)
	incarnation.Machine = machineKV
	node, err := s.newNode(incarnation)
	if admin.NeedsJournal(s.protocol, node) {
		return machineJournal, err
	}
	return machineKV, err
}

// newNode constructs the consensus node, with an empty state machine. incarnation holds the
// configuration for this start of the node, such as its ID, its peers and the protocol's
// parameters.
func (s *server) newNode(incarnation Incarnation) (protocols.Node, error) {
	var machine protocols.StateMachine
	switch {
	case s.protocol.NewMachine != nil:
		machine = s.protocol.NewMachine(nil)
	case incarnation.Machine == machineJournal:
		machine = kv.NewJournal()
	default:
		machine = kv.NewKV()
	}
	node, err := s.protocol.New(protocols.Config{
		Self: incarnation.Self, Nodes: incarnation.Nodes, Members: incarnation.Members,
		Machine: machine, Tick: s.config.Tick, Parameters: incarnation.Parameters,
	})
	if err != nil {
		return nil, s.config.ErrorAt(parameterPath(s.config, err), "", "%s: %v", s.protocol.Name, err)
	}
	if s.mutant.Wrap != nil {
		node = s.mutant.Wrap(node)
	}
	return node, nil
}

// logConfigDifferences tells the operator if the configuration file disagrees with what the node
// has learned from its disk or its peers. members lists the voters with which the cluster really
// began; a warning is logged if the file lists others. nodes lists all nodes that the cluster has
// ever had; those that the file lacks are logged too.
func (s *server) logConfigDifferences(parameters map[string]string, members, nodes []protocols.NodeID) {
	c := s.config
	if s.remembersPeers(parameters) {
		return // Either the file need not list the voters, or the node reports a difference once it knows them.
	}
	if c.Members != nil && !slices.Equal(c.Members, members) {
		s.log.Warn("the members in the configuration are ignored: the cluster began with others, and its log has all changes since",
			"configured", c.Members, "first", members, "hint", "to change who votes: PUT /members at the admin address")
	}
	missing := slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool { return slices.Contains(c.Nodes(), id) })
	if len(missing) > 0 && c.Parameters["resize"] == "yes" {
		s.log.Warn("this server is configured to be alone, but has had peers, and cannot serve while they still vote", "nodes", missing,
			"hint", "if it does not serve, put their server.N lines back with :observer in all files, restart all servers in turn, and only then remove those lines")
	} else if len(missing) > 0 {
		s.log.Info("nodes of this cluster are missing from the peers: they are presumed gone for good", "nodes", missing,
			"hint", "add those that still vote to the peers, or take their votes away: PUT /members at the admin address")
	}
}

// startDriver starts the event loop that runs the consensus node. It waits until the cluster's
// initial voters are known and the node is running, and then directs the requests of clients and
// operators to the node.
func (s *server) startDriver(ctx context.Context, config realnode.Config, incarnation Incarnation) error {
	var record func(tcp.Step)
	if s.startRecorder != nil {
		config.Driver.Observers = slices.Insert(config.Driver.Observers, 0, func(step tcp.Step) { record(step) })
	}
	var nodeErr error
	config.NewNode = func(members, nodes []protocols.NodeID) (node protocols.Node, err error) {
		defer func() { nodeErr = err }()
		if err := s.markFilesUsed(); err != nil {
			return nil, err
		}
		s.logConfigDifferences(incarnation.Parameters, members, nodes)
		incarnation.Members, incarnation.Nodes = members, nodes
		if s.awaitsOthersCopy() { // Only the bootstrap has shown this.
			incarnation.Parameters["copyAwaited"] = "yes"
		}
		if node, err = s.newNode(incarnation); err != nil {
			return nil, err
		}
		if s.startRecorder != nil {
			recorder, err := s.startRecorder(incarnation)
			if err != nil {
				return nil, err
			}
			s.incarnationClosers = append(s.incarnationClosers, recorder)
			record = func(step tcp.Step) { recorder.Observe(step.At, step.Now, step.Event, step.Effects) }
		}
		s.admin.SetInitialMembers(members)
		return node, nil
	}
	config.Voters = protocols.Config{Nodes: incarnation.Nodes, Members: incarnation.Members}.Voters()
	driver, err := realnode.Open(ctx, config)
	if err != nil {
		return cmp.Or(nodeErr, failure(err))
	}
	s.driver = driver
	if identity := config.Driver.TLS; identity != nil {
		identity.GuardReloads(config.ID, config.Cluster, ownAddress(s.config), driver)
	}
	s.incarnationClosers = append(s.incarnationClosers, s.driver)
	s.saveOwnerLogin()
	s.admin.SetDriver(s.driver)
	if s.port != nil {
		s.port.SetDriver(s.driver)
	}
	s.notifySystemd("READY=1\nSTATUS=running")
	return nil
}

// requestReload asks the server's main goroutine to read the configuration file again, and waits
// for the result.
func (s *server) requestReload(ctx context.Context) error {
	result := make(chan error, 1)
	select {
	case s.reloadRequests <- result:
		return <-result
	case <-ctx.Done():
		return ctx.Err()
	}
}

// reload reads the configuration file again, and restarts the node if its peers have changed. If any
// other setting has changed, or the peers do not fit the cluster, reload returns an error and leaves the node running.
func (s *server) reload(ctx context.Context) error {
	next, err := s.config.Reread()
	switch {
	case err != nil:
		return err
	case !s.config.EqualExceptPeers(next):
		return errors.New("only the peers can change while a node runs; restart it for everything else")
	case maps.Equal(s.config.Peers, next.Peers):
		return nil
	case s.admin.DiskStall() != "": // The restart would hang, with the node stopped.
		return errors.New(s.admin.DiskStall())
	}
	if err := s.checkPeers(next); err != nil {
		return err
	}
	if err := s.driver.CheckAddresses(ctx, next.Peers); err != nil {
		return err
	}
	s.log.Info("the node restarts with other peers", "peers", slices.Sorted(maps.Keys(next.Peers)))
	s.admin.TransferLeadership()
	if err := s.driver.Close(); err != nil {
		return err
	}
	closeAll(s.incarnationClosers)
	s.config = next
	if err := s.restartIncarnation(ctx); err != nil {
		if ctx.Err() == nil { // A shutdown that interrupts the restart is not a failure.
			s.fatalErrors <- err // No incarnation is running now.
		}
		return err
	}
	return nil
}

// restartIncarnation starts the node again. Its folders may have been moved or unmounted since they were last checked.
func (s *server) restartIncarnation(ctx context.Context) error {
	parameters, err := Parameters(s.protocol, s.config)
	if err != nil {
		return err
	}
	if _, err := s.checkDisk(parameters); err != nil {
		return failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	return s.startIncarnation(ctx)
}

// restrictFolderAccess sets the mode of the data folder dir to 0700 if dir is empty and open to
// other users. If dir already has files, its mode may be deliberate, so restrictFolderAccess only
// logs a warning.
func (s *server) restrictFolderAccess(dir string) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() || info.Mode().Perm()&0o077 == 0 {
		return
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 || os.Chmod(dir, 0o700) != nil {
		s.log.Warn("other users have access to the data folder", "hint", "chmod 700 "+dir)
	}
}

package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/ensemble"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
	"quorumlab/sim"
)

// Options describe the cluster that a Supervisor runs.
type Options struct {
	// Dir is the absolute path of the cluster's folder.
	Dir string
	// Program is the path of the executable whose command `serve` runs each node.
	Program string
	// Trace makes each node record every event that it handles, in the file trace.jsonl in its
	// folder.
	Trace bool
	// Mutant names a bug that is deliberately injected into all nodes, to test whether it is
	// detected. It is "" for none.
	Mutant string
	// Namespaces gives each node a network namespace, so that their packets, and not their connections, are cut and delayed.
	// That needs a process that Isolate has started.
	Namespaces bool
	// Foreign, if not nil, describes the nodes, which are then not quorumlab's own. Only the members are started.
	Foreign *Foreign
	// Direct connects the nodes to each other without a fault-injecting proxy. That is faster, but
	// network faults cannot be injected.
	Direct bool
	// Nodes is the number of nodes, from 1 to MaxNodes.
	Nodes int
	// Members holds the nodes that vote at first. If it is nil, all do.
	Members []protocols.NodeID
	// Protocol is the name of the protocol that the nodes run.
	Protocol string
	// Links says whether the protocol is designed for streams or for datagrams. The proxy between
	// the nodes imitates that kind of link.
	Links protocols.LinkKind
	// Parameters holds the protocol's parameters that differ from their defaults.
	Parameters map[string]string
	// Tick is the unit of the protocol's timeouts.
	Tick time.Duration
	// TLS makes the nodes use mutual TLS with each other.
	TLS bool
	// KeepDiskCopies makes the supervisor copy each node's disk before the node starts, so that a fault can roll
	// the disk back.
	KeepDiskCopies bool
	// Log receives the start and the end of each process. If it is nil, nothing is logged.
	Log *slog.Logger
}

// configFile is the name of a node's configuration in its folder.
const configFile = "node.yaml"

// lockName is the name of the file that a supervisor locks in the cluster's folder.
const lockName = "lock"

// MaxNodes is the largest number of nodes in a supervised cluster.
const MaxNodes = 9

// Supervisor runs the nodes of a cluster as processes.
type Supervisor struct {
	options Options
	layout  Layout
	// mesh is the proxy or the switch between the nodes. It is nil with Options.Direct.
	mesh *proxy.Mesh
	// namespaces is set if each node has a network namespace.
	namespaces namespaces
	// folderLock keeps a second supervisor out of the cluster's folder.
	folderLock io.Closer
	// lockFile is the locked file, by which the supervisor knows its folder.
	lockFile os.FileInfo
	// reservations keeps other clusters from taking this cluster's ports.
	reservations portReservations
	closing      sync.Once

	mu    sync.Mutex
	nodes map[protocols.NodeID]*process
	// helpers holds the clients and commands that have been started for foreign nodes. Some may have ended.
	helpers []*os.Process
	cuts    map[network.Pair]bool
	// persistentFaults holds the faults that outlast a restart. They are sent to each new process
	// of their node.
	persistentFaults []sim.Fault
	closed           bool
}

// Start starts the cluster in options.Dir, or a new cluster if the folder has none. It returns once
// the processes are started, which is before they are ready. The caller must close the Supervisor.
func Start(options Options) (*Supervisor, error) {
	if options.Nodes < 1 || options.Nodes > MaxNodes {
		return nil, fmt.Errorf("%d nodes: use 1 to %d", options.Nodes, MaxNodes)
	}
	options.Log = cmp.Or(options.Log, slog.New(slog.DiscardHandler))
	if err := makeFolder(options.Dir); err != nil {
		return nil, err
	}
	lock, err := wal.OS{}.Lock(filepath.Join(options.Dir, lockName))
	if err != nil {
		return nil, fmt.Errorf("%s is in use by another supervisor: %w", options.Dir, err)
	}
	lockFile, err := os.Stat(filepath.Join(options.Dir, lockName))
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	s := &Supervisor{options: options, folderLock: lock, lockFile: lockFile, nodes: map[protocols.NodeID]*process{}, cuts: map[network.Pair]bool{}}
	if err := s.setUp(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// setUp prepares the cluster's addresses, the network between its nodes and their TLS certificates,
// and starts the nodes.
func (s *Supervisor) setUp() error {
	var err error
	if s.options.Namespaces {
		s.namespaces = namespaces{}
		if s.mesh, err = s.namespaces.connect(s.options.Nodes); err != nil {
			return err
		}
	} else if !s.options.Direct {
		links := s.options.Links
		if s.options.TLS {
			links = protocols.Stream // TLS hides the boundaries of the frames from the proxy.
		}
		if s.mesh, err = proxy.New(links, nil); err != nil {
			return err
		}
	}
	if err := s.loadOrCreateLayout(); err != nil {
		return err
	}
	if err := s.ensureCertificates(); err != nil {
		return err
	}
	return s.startNodes(s.layout.Nodes)
}

// addNode starts one more node, which does not vote yet. The other nodes know it only after they
// have read their configuration files again.
func (s *Supervisor) addNode() error {
	id := protocols.NodeID(len(s.Layout().Nodes) + 1)
	switch {
	case id > MaxNodes:
		return fmt.Errorf("there are %d nodes, and there can be no more", MaxNodes)
	case s.namespaces != nil:
		return errors.New("no node can be added to a cluster whose nodes have network namespaces of their own")
	}
	added, err := s.allocateAddresses(id, 1)
	if err == nil {
		err = s.updateLayout(func(l *Layout) { l.Nodes = append(l.Nodes, added...) })
	}
	if err != nil {
		return err
	}
	return s.startNodes(added)
}

// startNodes connects newNodes to the proxy that carries the traffic between nodes, rewrites the
// configuration files of all nodes, and starts those of newNodes that are not marked as removed. A
// node that cannot be started is recorded as exited, without an error: its disk may not be mounted,
// and the others can serve without it.
func (s *Supervisor) startNodes(newNodes []NodeLayout) (err error) {
	for _, node := range newNodes {
		if s.hasProxy() {
			err = errors.Join(err, s.mesh.Add(node.ID, node.Peers))
		}
	}
	if err != nil {
		return err
	}
	for _, node := range s.Layout().Nodes {
		failed := s.writeConfig(node)
		isSpare := s.options.Foreign != nil && s.options.Members != nil && !slices.Contains(s.options.Members, node.ID)
		if failed == nil && slices.Contains(newNodes, node) && !node.Removed && !isSpare {
			failed = s.restart(node.ID)
		}
		s.mu.Lock()
		if failed != nil && !s.nodes[node.ID].isAlive() {
			s.nodes[node.ID] = &process{state: Exited, exitStatus: failed.Error()}
		} else {
			err = errors.Join(err, failed)
		}
		s.mu.Unlock()
	}
	return err
}

// hasProxy reports whether the nodes must dial a proxy to reach each other.
func (s *Supervisor) hasProxy() bool { return s.mesh != nil && s.namespaces == nil }

// nodeDir returns the folder that holds a node's configuration, data and log.
func (s *Supervisor) nodeDir(id protocols.NodeID) string {
	return filepath.Join(s.options.Dir, fmt.Sprintf("n%d", id))
}

// ensureCertificates creates a certificate authority and a certificate for every possible node, if
// the cluster uses TLS and has none yet.
func (s *Supervisor) ensureCertificates() error {
	authorityFile := s.tlsFiles(1).Authority
	if _, err := os.Stat(authorityFile); err == nil || !s.options.TLS {
		return nil
	}
	authority, err := tcp.NewAuthority(s.layout.Cluster)
	err = errors.Join(err, os.MkdirAll(filepath.Dir(authorityFile), 0o700))
	for id := protocols.NodeID(1); id <= MaxNodes && err == nil; id++ { // Nodes may be added later.
		certificate, key, failed := authority.Issue(id)
		err = errors.Join(failed, os.WriteFile(s.tlsFiles(id).Certificate, certificate, 0o600), os.WriteFile(s.tlsFiles(id).Key, key, 0o600))
	}
	if err != nil {
		return err
	}
	return os.WriteFile(authorityFile, authority.PEM(), 0o600) // This file comes last, because it marks the set as complete.
}

// tlsFiles returns the names of the files that a node needs for TLS.
func (s *Supervisor) tlsFiles(id protocols.NodeID) *nodeconfig.TLS {
	dir := filepath.Join(s.options.Dir, "tls")
	own := filepath.Join(dir, fmt.Sprintf("n%d", id))
	return &nodeconfig.TLS{Certificate: own + ".pem", Key: own + ".key", Authority: filepath.Join(dir, "ca.pem")}
}

// writeConfig writes a node's configuration file, with the addresses at which that node reaches its
// peers.
func (s *Supervisor) writeConfig(node NodeLayout) error {
	dir := s.nodeDir(node.ID)
	if err := os.MkdirAll(dir, 0o755); err != nil || s.options.Foreign != nil {
		return err
	}
	c := nodeconfig.Config{
		ID: node.ID, Cluster: s.layout.Cluster, Protocol: s.options.Protocol, Members: s.options.Members, Parameters: s.options.Parameters,
		Tick: s.options.Tick, Data: filepath.Join(dir, "data"), Peers: map[protocols.NodeID]string{},
		Listen: nodeconfig.Listen{Peers: node.Peers},
	}
	_, c.Listen.Clients = splitLogin(node.Clients)
	c.HTTP.Login, c.Listen.Admin = splitLogin(node.Admin)
	clients := map[protocols.NodeID]string{}
	for _, other := range s.Layout().Nodes {
		if other.ID == node.ID {
			continue
		}
		if c.Peers[other.ID], clients[other.ID] = other.Peers, other.Clients; s.hasProxy() {
			c.Peers[other.ID] = s.mesh.Address(node.ID, other.ID)
		}
	}
	if nodeconfig.IsZooKeeper(c.Protocol) {
		c.ZooKeeper.Clients, c.ZooKeeper.PerAddress = clients, -1 // All clients have the same address.
	}
	if s.options.TLS {
		c.TLS = s.tlsFiles(node.ID)
	}
	return c.Write(filepath.Join(dir, configFile))
}

// LogFile returns the path of the file that receives the diagnostic output of a node's process.
func (s *Supervisor) LogFile(id protocols.NodeID) string { return filepath.Join(s.nodeDir(id), "log") }

// LastLines returns the given number of lines from the end of a log file, or the text of the error
// if the file cannot be read.
func LastLines(name string, count int) string {
	text, err := os.ReadFile(name)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}

// Layout returns the cluster's current nodes and their addresses.
func (s *Supervisor) Layout() Layout {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.layout
}

// checkNodesExist returns an error if one of ids is greater than the highest node ID in the
// cluster.
func (s *Supervisor) checkNodesExist(ids ...protocols.NodeID) error {
	nodes := len(s.Layout().Nodes)
	for _, id := range ids {
		if int(id) > nodes {
			return fmt.Errorf("there is no node %d; there are 1 to %d", id, nodes)
		}
	}
	return nil
}

// The values of ProcessStatus.State.
const (
	NotStarted = "not started"
	Running    = ensemble.Running
	Paused     = "paused"
	// PoweredOff is the state of a node from a power failure until its restart.
	PoweredOff = "powered off"
	// Killed is the state of a node's process after it was deliberately ended with SIGKILL.
	Killed = "killed"
	// Exited is the state of a node's process that has ended without being killed on purpose.
	Exited = "exited"
	// Removed is the state of a node that is no longer started with its cluster.
	Removed = "removed"
)

// ProcessStatus describes the process of one node.
type ProcessStatus struct {
	// ID is the node's ID.
	ID protocols.NodeID `json:"id"`
	// PID is the process ID if the node is running or paused, and 0 otherwise.
	PID int `json:"pid,omitempty"`
	// State is one of the constants NotStarted, Running, Paused, PoweredOff, Killed, Exited and Removed.
	State string `json:"state"`
	// ExitStatus says how the node's last process ended, for example "exit status 1".
	ExitStatus string `json:"exitStatus,omitempty"`
	// DiedOfFault is true if the node's last process ended in a way that an injected fault can
	// cause: it was killed, or its disk failed.
	DiedOfFault bool `json:"-"`
}

// Status returns the status of each node's process, in the order of the nodes' IDs.
func (s *Supervisor) Status() []ProcessStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []ProcessStatus
	for _, node := range s.layout.Nodes {
		status := ProcessStatus{ID: node.ID, State: NotStarted}
		if node.Removed {
			status.State = Removed
		} else if p := s.nodes[node.ID]; p != nil {
			status.State, status.ExitStatus, status.DiedOfFault = p.state, p.exitStatus, p.diedOfFault
			if p.isAlive() {
				status.PID = p.os.Pid
			}
		}
		all = append(all, status)
	}
	return all
}

// Cuts returns the one-way links between nodes that are cut, sorted by sender and receiver.
func (s *Supervisor) Cuts() []network.Pair {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(network.All(len(s.layout.Nodes)), func(p network.Pair) bool { return !s.cuts[p] })
}

// stopTimeout is how long a node gets to shut down after SIGTERM before it is killed.
const stopTimeout = 10 * time.Second

// Close stops all nodes, gracefully if possible, and shuts down the network between them. A
// second Close only waits for the first.
func (s *Supervisor) Close() { s.closing.Do(s.close) }

// close stops all nodes, with SIGKILL if they ignore SIGTERM for too long, and releases the
// network, the ports and the folder. It must run only once.
func (s *Supervisor) close() {
	s.mu.Lock()
	s.closed = true
	var running []*process
	for _, p := range s.nodes {
		if p.isAlive() || p.state == PoweredOff {
			// A foreign node may wait in vain for peers that stop too, and a node without power must not run again.
			if running = append(running, p); p.isForeign || p.state == PoweredOff {
				s.signalProcess(p, syscall.SIGKILL)
			} else {
				s.signalProcess(p, syscall.SIGTERM)
			}
		}
	}
	s.mu.Unlock()
	for _, p := range running {
		defer time.AfterFunc(stopTimeout, func() { p.os.Kill() }).Stop()
	}
	for _, p := range running {
		<-p.done
	}
	if s.mesh != nil {
		s.mesh.Close()
	}
	if s.namespaces != nil {
		s.namespaces.close()
	}
	s.reservations.close()
	s.folderLock.Close()
}

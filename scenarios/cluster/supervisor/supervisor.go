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
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
	"quorumlab/sim"
)

// Options say what a Supervisor is to run.
type Options struct {
	// Dir is the folder of the cluster, absolute.
	Dir string
	// Program is started for each node, with Arguments, those of Extra,
	// and then --config and the name of its configuration file. It has to exit when its
	// standard input ends; it reads faults from there: see Injector.
	Program   string
	Arguments []string
	Extra     func(id protocols.NodeID) []string
	// Namespaces gives each node a network namespace, so that the kernel, not a proxy, cuts
	// the traffic between them. MissingNamespaces says whether that is possible.
	Namespaces bool
	// Direct has the nodes reach each other directly: nothing can be cut then, and
	// nothing stands between them.
	Direct bool
	// Nodes is how many there are; Members are those that vote at first, nil: all.
	Nodes      int
	Members    []protocols.NodeID
	Protocol   string
	Links      protocols.LinkKind // that the protocol is made for
	Parameters map[string]string
	Tick       time.Duration
	// Secure has the nodes show certificates to one another.
	Secure bool
	// Copies has each node's disk copied before the node starts, so that a fault can
	// restore its old state.
	Copies bool
	Log    *slog.Logger
}

// configFile is the name of a node's configuration in its folder.
const configFile = "node.yaml"

// MaxNodeID is how many nodes a Supervisor runs at most.
const NodesMost = 9

// Supervisor runs the nodes of a cluster as processes.
type Supervisor struct {
	options Options
	layout  Layout
	// Between the nodes is a mesh, or their namespaces, or nothing.
	mesh    *proxy.Mesh
	spaces  *namespaces
	lock    io.Closer
	claims  claims
	closing sync.Once

	mu      sync.Mutex
	nodes   map[protocols.NodeID]*process
	cuts    map[network.Pair]bool
	lasting []sim.Fault // that nodes are told of when they start
	closed  bool
}

// Start starts a cluster in a folder: a new one, or the existing one.
func Start(options Options) (*Supervisor, error) {
	if options.Nodes < 1 || options.Nodes > NodesMost {
		return nil, fmt.Errorf("%d nodes: use 1 to %d", options.Nodes, NodesMost)
	}
	options.Log = cmp.Or(options.Log, slog.New(slog.DiscardHandler))
	if err := os.MkdirAll(options.Dir, 0o755); err != nil {
		return nil, err
	}
	lock, err := wal.OS{}.Lock(filepath.Join(options.Dir, "lock"))
	if err != nil {
		return nil, fmt.Errorf("%s is in use by another supervisor: %w", options.Dir, err)
	}
	s := &Supervisor{options: options, lock: lock, nodes: map[protocols.NodeID]*process{}, cuts: map[network.Pair]bool{}}
	if err := s.begin(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// begin sets up what is needed, and starts the nodes.
func (s *Supervisor) begin() error {
	var err error
	if s.options.Namespaces {
		if s.spaces, err = newNamespaces(s.options.Nodes); err != nil {
			return err
		}
	} else if !s.options.Direct {
		links := s.options.Links
		if s.options.Secure {
			links = protocols.Stream // nobody can tell one frame from the next
		}
		if s.mesh, err = proxy.New(links, nil); err != nil {
			return err
		}
	}
	if err := s.arrange(); err != nil {
		return err
	}
	if err := s.certify(); err != nil {
		return err
	}
	return s.join(s.layout.Nodes)
}

// add starts one more node, which has yet to become a member. The others have to read their
// configurations again.
func (s *Supervisor) add() error {
	id := protocols.NodeID(len(s.Layout().Nodes) + 1)
	switch {
	case id > NodesMost:
		return fmt.Errorf("there are %d nodes, and there can be no more", NodesMost)
	case s.spaces != nil:
		return errors.New("no node can be added to a cluster whose nodes have network namespaces of their own")
	}
	added, err := s.place(id, 1)
	if err == nil {
		err = s.update(func(l *Layout) { l.Nodes = append(l.Nodes, added...) })
	}
	if err != nil {
		return err
	}
	return s.join(added)
}

// join connects nodes that are new in the layout, names them in all configurations, and starts
// those that have not been removed. A node whose folder cannot be used counts as exited: its disk may
// not be mounted, and the others can serve without it.
func (s *Supervisor) join(nodes []NodeLayout) (err error) {
	for _, node := range nodes {
		if s.mesh != nil {
			err = errors.Join(err, s.mesh.Add(node.ID, node.Peers))
		}
	}
	if err != nil {
		return err
	}
	for _, node := range s.Layout().Nodes {
		failed := s.configure(node)
		if failed == nil && slices.Contains(nodes, node) && !node.Removed {
			failed = s.restart(node.ID)
		}
		s.mu.Lock()
		if failed != nil && !s.nodes[node.ID].runs() {
			s.nodes[node.ID] = &process{state: "exited", last: failed.Error()}
		} else {
			err = errors.Join(err, failed)
		}
		s.mu.Unlock()
	}
	return err
}

// folder is where a node has its files.
func (s *Supervisor) folder(id protocols.NodeID) string {
	return filepath.Join(s.options.Dir, fmt.Sprintf("n%d", id))
}

// certify makes an authority and certificates, if they are needed and there are none.
func (s *Supervisor) certify() error {
	authorityFile := s.papers(1).Authority
	if _, err := os.Stat(authorityFile); err == nil || !s.options.Secure {
		return nil
	}
	authority, err := tcp.NewAuthority(s.layout.Cluster)
	err = errors.Join(err, os.MkdirAll(filepath.Dir(authorityFile), 0o700))
	for id := protocols.NodeID(1); id <= NodesMost && err == nil; id++ { // also for those that are added later
		certificate, key, failed := authority.Issue(id)
		err = errors.Join(failed, os.WriteFile(s.papers(id).Certificate, certificate, 0o600), os.WriteFile(s.papers(id).Key, key, 0o600))
	}
	if err != nil {
		return err
	}
	return os.WriteFile(authorityFile, authority.PEM(), 0o600) // last: all is there
}

// papers returns the files that a node needs for TLS.
func (s *Supervisor) papers(id protocols.NodeID) *nodeconfig.TLS {
	dir := filepath.Join(s.options.Dir, "tls")
	own := filepath.Join(dir, fmt.Sprintf("n%d", id))
	return &nodeconfig.TLS{Certificate: own + ".pem", Key: own + ".key", Authority: filepath.Join(dir, "ca.pem")}
}

// configure writes a node's configuration.
func (s *Supervisor) configure(node NodeLayout) error {
	dir := s.folder(node.ID)
	if err := os.MkdirAll(dir, 0o755); err != nil {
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
		if c.Peers[other.ID], clients[other.ID] = other.Peers, other.Clients; s.mesh != nil {
			c.Peers[other.ID] = s.mesh.Address(node.ID, other.ID)
		}
	}
	if nodeconfig.Znodes(c.Protocol) {
		c.ZooKeeper.Clients, c.ZooKeeper.PerAddress = clients, -1 // all clients are on this machine
	}
	if s.options.Secure {
		c.TLS = s.papers(node.ID)
	}
	return c.Write(filepath.Join(dir, configFile))
}

// LogFile returns the name of a node's log.
func (s *Supervisor) LogFile(id protocols.NodeID) string { return filepath.Join(s.folder(id), "log") }

// LastLines returns the last lines of a log: an error, and perhaps a hint.
func LastLines(name string, most int) string {
	said, err := os.ReadFile(name)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(said)), "\n")
	return strings.Join(lines[max(0, len(lines)-most):], "\n")
}

// Layout returns what the cluster is.
func (s *Supervisor) Layout() Layout {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.layout
}

// check returns an error for the first of some nodes that does not belong to the cluster.
func (s *Supervisor) check(ids ...protocols.NodeID) error {
	nodes := len(s.Layout().Nodes)
	for _, id := range ids {
		if int(id) > nodes {
			return fmt.Errorf("there is no node %d; there are 1 to %d", id, nodes)
		}
	}
	return nil
}

// ProcessStatus is what a Supervisor knows of a node.
type ProcessStatus struct {
	ID    protocols.NodeID `json:"id"`
	PID   int              `json:"pid,omitempty"`
	State string           `json:"state"`
	// Last is how it ended.
	Last string `json:"last,omitempty"`
}

// Status returns what is known of the nodes, in increasing order.
func (s *Supervisor) Status() []ProcessStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []ProcessStatus
	for _, node := range s.layout.Nodes {
		status := ProcessStatus{ID: node.ID, State: "not started"}
		if node.Removed {
			status.State = "removed"
		} else if p := s.nodes[node.ID]; p != nil {
			status.State, status.Last = p.state, p.last
			if p.runs() {
				status.PID = p.os.Pid
			}
		}
		all = append(all, status)
	}
	return all
}

// Cuts returns the directions that are cut, in order.
func (s *Supervisor) Cuts() []network.Pair {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(network.All(len(s.layout.Nodes)), func(p network.Pair) bool { return !s.cuts[p] })
}

// stopWithin is how long nodes are given to stop gracefully.
const stopWithin = 10 * time.Second

// Close stops all nodes, gracefully if possible, and shuts down the network between them. A
// second Close only waits for the first.
func (s *Supervisor) Close() { s.closing.Do(s.close) }

func (s *Supervisor) close() {
	s.mu.Lock()
	s.closed = true
	var running []*process
	for _, p := range s.nodes {
		if p.runs() {
			running = append(running, p)
			p.signal(syscall.SIGTERM)
		}
	}
	s.mu.Unlock()
	for _, p := range running {
		defer time.AfterFunc(stopWithin, func() { p.os.Kill() }).Stop()
	}
	for _, p := range running {
		<-p.done
	}
	if s.mesh != nil {
		s.mesh.Close()
	}
	if s.spaces != nil {
		s.spaces.close()
	}
	s.claims.close()
	s.lock.Close()
}

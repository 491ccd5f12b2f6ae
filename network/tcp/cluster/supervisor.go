package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/network/tcp/proxy"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Options say what a Supervisor is to run.
type Options struct {
	// Dir is the folder of the cluster, absolute.
	Dir string
	// Program is started for each node, with Arguments, those of Extra if it is not nil,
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

// NodesMost is how many nodes a Supervisor runs at most.
const NodesMost = 9

// Supervisor runs the nodes of a cluster as processes.
type Supervisor struct {
	options Options
	layout  Layout
	links   links // nil until there are any
	// reaches returns the address at which one node reaches another.
	reaches func(from, to NodeLayout) string
	spaces  *namespaces // nil if the nodes share one
	lock    io.Closer
	claims  claims

	mu      sync.Mutex
	nodes   map[protocols.NodeID]*process
	cuts    []network.Pair
	lasting []sim.Fault // that nodes are told of when they start
	closed  bool
}

// process is a node's.
type process struct {
	id      protocols.NodeID
	command *exec.Cmd
	stdin   io.WriteCloser
	log     *os.File
	done    chan struct{} // closed when it has ended
	// state is running, paused, killed or exited; last is what is known of its end.
	state string
	last  string
}

// Start starts a cluster in a folder: a new one, or the existing one.
func Start(options Options) (*Supervisor, error) {
	if options.Nodes < 1 || options.Nodes > NodesMost {
		return nil, fmt.Errorf("%d nodes: use 1 to %d", options.Nodes, NodesMost)
	}
	if options.Log == nil {
		options.Log = slog.New(slog.DiscardHandler)
	}
	if err := os.MkdirAll(options.Dir, 0o755); err != nil {
		return nil, err
	}
	lock, err := LockFile(filepath.Join(options.Dir, "lock"), false)
	if err != nil {
		return nil, fmt.Errorf("%s is in use by another supervisor: %w", options.Dir, err)
	}
	s := &Supervisor{options: options, lock: lock, nodes: map[protocols.NodeID]*process{}}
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
		s.links = s.spaces
	}
	if s.layout, err = s.arrange(); err != nil {
		return err
	}
	s.reaches = func(_, to NodeLayout) string { return to.Peers }
	if !s.options.Namespaces && !s.options.Direct {
		links := s.options.Links
		if s.options.Secure {
			links = protocols.Stream // nobody can tell one frame from the next
		}
		mesh, err := proxy.New(links, s.layout.addresses(func(n NodeLayout) string { return n.Peers }))
		if err != nil {
			return err
		}
		s.links = meshed{mesh}
		s.reaches = func(from, to NodeLayout) string { return mesh.Address(from.ID, to.ID) }
	}
	if s.options.Secure {
		if err := s.certify(); err != nil {
			return err
		}
	}
	for _, node := range s.layout.Nodes {
		if err := s.configure(node); err != nil {
			return err
		}
		if node.Removed {
			continue
		}
		if err := s.restart(node.ID); err != nil {
			return err
		}
	}
	return nil
}

// folder is where a node has its files.
func (s *Supervisor) folder(id protocols.NodeID) string {
	return filepath.Join(s.options.Dir, fmt.Sprintf("n%d", id))
}

// certify makes an authority and certificates, if there are none.
func (s *Supervisor) certify() error {
	dir := filepath.Join(s.options.Dir, "tls")
	if _, err := os.Stat(filepath.Join(dir, "ca.pem")); err == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	authority, err := tcp.NewAuthority(s.layout.Cluster)
	if err != nil {
		return err
	}
	files := map[string][]byte{}
	for id := protocols.NodeID(1); id <= NodesMost; id++ { // also for those that are added later
		certificate, key, err := authority.Issue(id)
		if err != nil {
			return err
		}
		files[fmt.Sprintf("n%d.pem", id)], files[fmt.Sprintf("n%d.key", id)] = certificate, key
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "ca.pem"), authority.PEM(), 0o600) // last: all is there
}

// configure writes a node's configuration.
func (s *Supervisor) configure(node NodeLayout) error {
	dir := s.folder(node.ID)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	c := Config{
		ID: node.ID, Cluster: s.layout.Cluster, Protocol: s.options.Protocol, Members: s.options.Members, Parameters: s.options.Parameters,
		Tick: s.options.Tick, Data: filepath.Join(dir, "data"), Peers: map[protocols.NodeID]string{},
		Listen: Listen{Peers: node.Peers, Clients: node.Clients, Admin: node.Admin},
	}
	clients := map[protocols.NodeID]string{}
	for _, other := range s.layout.Nodes {
		if other.ID != node.ID {
			c.Peers[other.ID], clients[other.ID] = s.reaches(node, other), other.Clients
		}
	}
	if Znodes(c.Protocol) {
		c.ZooKeeper.Clients, c.ZooKeeper.PerAddress = clients, -1 // all clients are on this machine
	}
	if s.options.Secure {
		file := func(name string) string { return filepath.Join(s.options.Dir, "tls", name) }
		c.TLS = &TLS{
			Certificate: file(fmt.Sprintf("n%d.pem", node.ID)), Key: file(fmt.Sprintf("n%d.key", node.ID)),
			Authority: file("ca.pem"),
		}
	}
	return c.Write(s.ConfigFile(node.ID))
}

// ConfigFile returns the name of a node's configuration.
func (s *Supervisor) ConfigFile(id protocols.NodeID) string {
	return filepath.Join(s.folder(id), "node.yaml")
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

// add starts one more node, which has yet to become a member. The configurations of the
// others name it from now on; they have to read them again.
func (s *Supervisor) add() error {
	layout := s.Layout()
	id := protocols.NodeID(len(layout.Nodes) + 1)
	mesh, proxied := s.links.(meshed)
	switch {
	case id > NodesMost:
		return fmt.Errorf("there are %d nodes, and there can be no more", NodesMost)
	case s.spaces != nil:
		return errors.New("no node can be added to a cluster whose nodes have network namespaces of their own")
	}
	added, err := s.place(id, 1)
	if err != nil {
		return err
	}
	if proxied {
		if err := mesh.Add(id, added[0].Peers); err != nil {
			return err
		}
	}
	layout.Nodes = slices.Concat(layout.Nodes, added)
	s.mu.Lock()
	s.layout = layout
	s.mu.Unlock()
	if err := layout.write(s.options.Dir); err != nil {
		return err
	}
	for _, node := range layout.Nodes {
		if err := s.configure(node); err != nil {
			return err
		}
	}
	return s.restart(id)
}

// restart starts a node that is not running. A running node is left alone, except for
// faults still waiting to strike it.
func (s *Supervisor) restart(id protocols.NodeID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch p := s.nodes[id]; {
	case s.closed:
		return fmt.Errorf("the cluster is going down")
	case p != nil && p.runs():
		return p.tell(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
	log, err := os.OpenFile(s.LogFile(id), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	if err := errors.Join(s.setRemoved(id, false), s.copyDisk(id)); err != nil {
		return errors.Join(err, log.Close())
	}
	command := s.command(id)
	command.Stdout, command.Stderr = log, log
	detach(command)
	stdin, err := command.StdinPipe()
	if err == nil {
		err = start(command)
	}
	if err != nil {
		log.Close()
		return fmt.Errorf("node %d cannot be started: %w", id, err)
	}
	p := &process{id: id, command: command, stdin: stdin, log: log, done: make(chan struct{}), state: "running"}
	s.nodes[id] = p
	s.options.Log.Info("started", "node", id, "pid", command.Process.Pid)
	go s.watch(p)
	for _, f := range s.lasting {
		if f.Node == id && err == nil {
			err = p.tell(f)
		}
	}
	return err
}

// command returns what is started for a node.
func (s *Supervisor) command(id protocols.NodeID) *exec.Cmd {
	arguments := slices.Clone(s.options.Arguments)
	if s.options.Extra != nil {
		arguments = append(arguments, s.options.Extra(id)...)
	}
	arguments = append(arguments, "--config", s.ConfigFile(id))
	if s.spaces != nil {
		return s.spaces.command(id, s.options.Program, arguments)
	}
	return exec.Command(s.options.Program, arguments...)
}

func (p *process) runs() bool { return p.state == "running" || p.state == "paused" }

// has reports whether a node belongs to the cluster.
func (s *Supervisor) has(id protocols.NodeID) bool {
	return slices.ContainsFunc(s.Layout().Nodes, func(n NodeLayout) bool { return n.ID == id })
}

func (s *Supervisor) noNode(id protocols.NodeID) error {
	return fmt.Errorf("there is no node %d; there are 1 to %d", id, len(s.layout.Nodes))
}

// watch waits for the end of a process.
func (s *Supervisor) watch(p *process) {
	err := p.command.Wait()
	p.log.Close()
	s.mu.Lock()
	defer s.mu.Unlock()
	p.last = "exit status 0"
	if err != nil {
		p.last = err.Error()
	}
	if p.state != "killed" {
		p.state = "exited"
	}
	s.options.Log.Info("ended", "node", p.id, "state", p.state, "how", p.last)
	close(p.done)
}

// signal sends a signal to a node that runs.
func (s *Supervisor) signal(id protocols.NodeID, signal os.Signal, state string) (*process, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.nodes[id]
	switch {
	case p == nil:
		return nil, s.noNode(id)
	case !p.runs():
		return nil, fmt.Errorf("node %d does not run (%s)", id, p.state)
	}
	switch err := p.command.Process.Signal(signal); {
	case err == nil:
		p.state = state
	case !errors.Is(err, os.ErrProcessDone): // else it has just ended by itself
		return nil, fmt.Errorf("node %d: %w", id, err)
	}
	return p, nil
}

// kill ends a node at once, as kill -9 does, and waits until it is gone.
func (s *Supervisor) kill(id protocols.NodeID) error {
	p, err := s.signal(id, os.Kill, "killed")
	if err != nil {
		return err
	}
	<-p.done
	return nil
}

// stop ends a node gracefully, as SIGTERM does, and waits until it is gone.
func (s *Supervisor) stop(id protocols.NodeID) error {
	s.resume(id) // if it is paused
	p, err := s.signal(id, syscall.SIGTERM, "running")
	if err != nil {
		return err
	}
	<-p.done
	return nil
}

// pause suspends a node, as SIGSTOP does; resume lets it continue.
func (s *Supervisor) pause(id protocols.NodeID) error {
	_, err := s.signal(id, syscall.SIGSTOP, "paused")
	return err
}

func (s *Supervisor) resume(id protocols.NodeID) error {
	_, err := s.signal(id, syscall.SIGCONT, "running")
	return err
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
				status.PID = p.command.Process.Pid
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
	return slices.SortedFunc(slices.Values(s.cuts), func(a, b network.Pair) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
}

// stopWithin is how long nodes are given to stop gracefully.
const stopWithin = 10 * time.Second

// Close stops all nodes, gracefully if possible, and shuts down the network between them. A
// second Close does nothing.
func (s *Supervisor) Close() {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.closed = true
	var running []*process
	for _, p := range s.nodes {
		if p.runs() {
			running = append(running, p)
			p.command.Process.Signal(syscall.SIGCONT)
			p.command.Process.Signal(syscall.SIGTERM)
		}
	}
	s.mu.Unlock()
	limit := time.After(stopWithin)
	for _, p := range running {
		select {
		case <-p.done:
		case <-limit:
			limit = time.After(0)
			p.command.Process.Kill()
			<-p.done
		}
	}
	if s.links != nil {
		s.links.close()
	}
	s.claims.close()
	s.lock.Close()
}

package cluster

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
)

// Layout is the content of a folder's cluster.json.
type Layout struct {
	Schema   int          `json:"schema"`
	Cluster  string       `json:"cluster"`
	Protocol string       `json:"protocol"`
	Nodes    []NodeLayout `json:"nodes"`
	// Control is where the supervisor takes orders, with Token; both are empty if no
	// running supervisor does.
	Control string `json:"control,omitempty"`
	Token   string `json:"token,omitempty"`
}

// NodeLayout holds the addresses of a node.
type NodeLayout struct {
	ID      protocols.NodeID `json:"id"`
	Clients string           `json:"clients"`
	Peers   string           `json:"peers"`
	Admin   string           `json:"admin"`
	// Removed: the node is not started with the cluster.
	Removed bool `json:"removed,omitempty"`
}

const layoutFile = "cluster.json"

// ReadLayout reads the layout of the cluster in a folder.
func ReadLayout(dir string) (Layout, error) {
	var l Layout
	name := filepath.Join(dir, layoutFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return l, err
	}
	if err := json.Unmarshal(text, &l); err != nil {
		return l, fmt.Errorf("%s: %w", name, err)
	}
	if l.Schema != 1 || len(l.Nodes) == 0 {
		return l, fmt.Errorf("%s: is not of a version that this program knows", name)
	}
	return l, nil
}

// write replaces the file as a whole. It holds a secret.
func (l Layout) write(dir string) error {
	text, err := json.MarshalIndent(l, "", "  ")
	if err != nil {
		return err
	}
	name := filepath.Join(dir, layoutFile)
	if err := os.WriteFile(name+".new", append(text, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// Doors returns the addresses of all nodes' doors for clients.
func (l Layout) Doors() []string {
	var doors []string
	for _, node := range l.Nodes {
		doors = append(doors, node.Clients)
	}
	return doors
}

// Admins returns the addresses of all nodes for operators.
func (l Layout) Admins() []string {
	var admins []string
	for _, node := range l.Nodes {
		admins = append(admins, node.Admin)
	}
	return admins
}

// Ready returns why a node is not serving, nil if all are, except removed ones and those in but.
func (l Layout) Ready(ctx context.Context, but ...protocols.NodeID) error {
	for _, node := range l.Nodes {
		if node.Removed || slices.Contains(but, node.ID) {
			continue
		}
		if err := Ready(ctx, node.Admin); err != nil {
			return fmt.Errorf("node %d: %w", node.ID, err)
		}
	}
	return nil
}

// Ready returns why the node at this operator address is not serving, nil if it is.
func Ready(ctx context.Context, admin string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+admin+"/readyz", nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		said, _ := bufio.NewReader(response.Body).ReadString('\n')
		return errors.New(strings.TrimSpace(said))
	}
	return nil
}

// addresses returns an address of each node.
func (l Layout) addresses(of func(NodeLayout) string) map[protocols.NodeID]string {
	all := map[protocols.NodeID]string{}
	for _, node := range l.Nodes {
		all[node.ID] = of(node)
	}
	return all
}

// claims are unused ports, one per node, that a cluster holds for as long as it runs:
// otherwise a node that is down might find its addresses taken, and its clients might reach
// another cluster.
type claims []net.Listener

// take reports whether the addresses of some nodes are free, and if so claims them.
func (c *claims) take(nodes []NodeLayout) bool {
	var held claims
	for _, node := range nodes {
		for _, address := range []string{node.claim(), node.Clients, node.Peers, node.Admin} {
			listener, err := net.Listen("tcp", address)
			if err != nil {
				held.close()
				return false
			}
			if address == node.claim() {
				held = append(held, listener)
			} else {
				listener.Close()
			}
		}
	}
	*c = append(*c, held...)
	return true
}

func (c claims) close() {
	for _, listener := range c {
		listener.Close()
	}
}

// claim is the address that reserves a node's other addresses.
func (n *NodeLayout) claim() string {
	host, port, _ := net.SplitHostPort(n.Clients)
	clients, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(clients+300))
}

// arrange takes over the layout that the folder has, or makes one.
func (s *Supervisor) arrange() (Layout, error) {
	o := s.options
	layout, err := ReadLayout(o.Dir)
	switch {
	case err == nil && (len(layout.Nodes) != o.Nodes || layout.Protocol != o.Protocol):
		return layout, fmt.Errorf("%s holds a cluster of %d nodes with %s, not of %d with %s; use another folder, or take its data away", o.Dir, len(layout.Nodes), layout.Protocol, o.Nodes, o.Protocol)
	case err == nil && (o.Namespaces || s.claims.take(layout.Nodes)):
		return layout, nil
	case err == nil:
		o.Log.Info("the addresses of the last time are taken; there are new ones")
	case !errors.Is(err, os.ErrNotExist):
		return layout, err
	}
	before := layout.Nodes
	layout = Layout{Schema: 1, Cluster: "local", Protocol: o.Protocol}
	if s.spaces != nil {
		layout.Nodes = s.spaces.layout()
		return layout, layout.write(o.Dir)
	}
	if layout.Nodes, err = s.place(1, o.Nodes); err != nil {
		return layout, err
	}
	for i := range before {
		layout.Nodes[i].Removed = before[i].Removed
	}
	return layout, layout.write(o.Dir)
}

// remove stops a node for good, or until it is restarted by name.
func (s *Supervisor) remove(id protocols.NodeID) error {
	if !s.has(id) {
		return s.noNode(id)
	}
	s.stop(id) // fails if it does not run
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.setRemoved(id, true)
}

// setRemoved records whether a node is removed. The caller holds the lock.
func (s *Supervisor) setRemoved(id protocols.NodeID, removed bool) error {
	if s.layout.Nodes[id-1].Removed == removed {
		return nil
	}
	s.layout.Nodes = slices.Clone(s.layout.Nodes)
	s.layout.Nodes[id-1].Removed = removed
	return s.layout.write(s.options.Dir)
}

// firstPort is node 1's client port, if it is free: node K's is K-1 higher; a node's peer
// port is 100 above that, its operator port 200, and its claim 300. Otherwise the ports
// start somewhere higher, but below those that systems give to outgoing connections: one of
// those would soon be taken while a node is down.
const firstPort = 4101

// HasDefaultPort reports whether node 1's client address has the port that the README names.
func HasDefaultPort(address string) bool {
	return strings.HasSuffix(address, ":"+strconv.Itoa(firstPort))
}

// place assigns free addresses to count nodes, starting at first: the usual ones if they
// are free, so that people can remember them.
func (s *Supervisor) place(first protocols.NodeID, count int) ([]NodeLayout, error) {
	base := firstPort
	for range 100 {
		nodes := make([]NodeLayout, count)
		for i := range nodes {
			id := first + protocols.NodeID(i)
			at := func(offset int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(base+int(id)-1+offset)) }
			nodes[i] = NodeLayout{ID: id, Clients: at(0), Peers: at(100), Admin: at(200)}
		}
		if s.claims.take(nodes) {
			return nodes, nil
		}
		base = 10_000 + 400*rand.IntN(55)
	}
	return nil, errors.New("no free ports were found")
}

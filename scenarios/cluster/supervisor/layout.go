package supervisor

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
)

// Layout holds the addresses of a cluster. It is stored in the cluster's folder, as cluster.json.
type Layout struct {
	// Schema is the version of the file's format, 1.
	Schema int `json:"schema"`
	// Cluster is the name of the cluster in the nodes' configurations.
	Cluster string `json:"cluster"`
	// Protocol is the name of the protocol that the nodes run.
	Protocol string `json:"protocol"`
	// Nodes holds the nodes in the order of their IDs, which start at 1.
	Nodes []NodeLayout `json:"nodes"`
	// Control is the address at which the supervisor, the process that runs the cluster's nodes,
	// accepts requests. It is "" if the cluster is down.
	Control string `json:"control,omitempty"`
	// Token is the secret that must accompany every request to the process that supervises the
	// cluster's nodes.
	Token string `json:"token,omitempty"`
}

// NodeLayout holds the addresses of one node of a local cluster, each as host:port. A node of a cluster of keys
// requires a login if it has TLS or a network namespace of its own. Its HTTP addresses then begin with NAME:PASSWORD@.
type NodeLayout struct {
	// ID is the node's ID.
	ID protocols.NodeID `json:"id"`
	// Clients is the address for clients.
	Clients string `json:"clients"`
	// Peers is the address for the other nodes.
	Peers string `json:"peers"`
	// Admin is the address for operators.
	Admin string `json:"admin"`
	// Removed is true if the node is no longer started with the cluster.
	Removed bool `json:"removed,omitempty"`
}

// layoutFile is the name of the file in a cluster's folder that lists its nodes and their
// addresses.
const layoutFile = "cluster.json"

// ReadLayout reads the nodes and addresses of the cluster in a folder from its cluster.json.
func ReadLayout(dir string) (Layout, error) {
	var l Layout
	name := filepath.Join(dir, layoutFile)
	file, err := privatefile.Open(name, os.O_RDONLY) // Commands send data and logins to the addresses in it.
	if err != nil {
		return l, err
	}
	defer file.Close()
	text, err := io.ReadAll(file)
	if err != nil {
		return l, err
	}
	if err := json.Unmarshal(text, &l); err != nil {
		return l, fmt.Errorf("%s: %w", name, err)
	}
	if l.Schema != 1 || len(l.Nodes) == 0 {
		return l, fmt.Errorf("%s: the format is not one that this version can read", name)
	}
	return l, nil
}

// updateLayout applies a change to the cluster's list of nodes and addresses, and replaces
// cluster.json atomically. Only the owner may read the file, because it holds the secret for
// requests to the supervisor.
func (s *Supervisor) updateLayout(change func(*Layout)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.layout
	s.layout.Nodes = slices.Clone(before.Nodes) // Callers of Layout may still be reading the old slice.
	if change(&s.layout); reflect.DeepEqual(s.layout, before) {
		return nil
	}
	text, _ := json.MarshalIndent(s.layout, "", "  ") // A Layout is plain data.
	name := filepath.Join(s.options.Dir, layoutFile)
	if err := os.WriteFile(name+".new", append(text, '\n'), 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// ClientAddresses returns the client address of each node.
func (l Layout) ClientAddresses() []string {
	var addresses []string
	for _, node := range l.Nodes {
		addresses = append(addresses, node.Clients)
	}
	return addresses
}

// AdminAddresses returns the admin address of each node.
func (l Layout) AdminAddresses() []string {
	var admins []string
	for _, node := range l.Nodes {
		admins = append(admins, node.Admin)
	}
	return admins
}

// CheckReady returns nil if all nodes are ready to serve, and otherwise the reason why one is not.
// It skips the nodes in ignored, and nodes that were removed from the cluster.
func (l Layout) CheckReady(ctx context.Context, ignored ...protocols.NodeID) error {
	for _, node := range l.Nodes {
		if node.Removed || slices.Contains(ignored, node.ID) {
			continue
		}
		if err := adminapi.CheckReady(ctx, node.Admin); err != nil {
			return fmt.Errorf("node %d: %w", node.ID, err)
		}
	}
	return nil
}

// portReservations keeps other clusters on this machine from taking a cluster's ports. It holds one
// idle listener for each node, at a port that other clusters test before they use that node's
// ports. Without it, a node that is down might lose its ports, and its clients might reach another
// cluster.
type portReservations []net.Listener

// reserve keeps other clusters on this machine from taking the ports of the given nodes. It reports
// false, and reserves nothing, unless all those ports are free.
func (r *portReservations) reserve(nodes []NodeLayout) bool {
	var reserved portReservations
	for _, node := range nodes {
		for _, address := range []string{node.reservationAddress(), node.Clients, node.Peers, node.Admin} {
			_, address = splitLogin(address)
			listener, err := net.Listen("tcp", address)
			if err != nil {
				reserved.close()
				return false
			}
			if address == node.reservationAddress() {
				reserved = append(reserved, listener)
			} else {
				listener.Close()
			}
		}
	}
	*r = append(*r, reserved...)
	return true
}

// close lets other clusters on this machine use this cluster's ports again.
func (r portReservations) close() {
	for _, listener := range r {
		listener.Close()
	}
}

// reservationAddress returns the address at which an idle listener tells other clusters on this
// machine that this node's ports are taken.
func (n *NodeLayout) reservationAddress() string {
	host, port := n.clientHostPort()
	return net.JoinHostPort(host, strconv.Itoa(port+300))
}

// clientHostPort returns the host and the port of the node's client address.
func (n *NodeLayout) clientHostPort() (host string, port int) {
	_, address := splitLogin(n.Clients)
	host, digits, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(digits)
	return host, port
}

// addLogins gives a login to each of the nodes whose clients need one and that has none.
func (s *Supervisor) addLogins(nodes []NodeLayout) {
	needsLogin := s.options.Foreign == nil && !nodeconfig.IsZooKeeper(s.options.Protocol) && (s.namespaces != nil || s.options.TLS)
	for i := range nodes {
		if login, _ := splitLogin(nodes[i].Admin); login == "" && needsLogin {
			login = "supervisor:" + cryptorand.Text() + "@"
			nodes[i].Admin, nodes[i].Clients = login+nodes[i].Admin, login+nodes[i].Clients
		}
	}
}

// splitLogin splits [NAME:PASSWORD@]host:port.
func splitLogin(address string) (login, hostAndPort string) {
	if login, hostAndPort, ok := strings.Cut(address, "@"); ok {
		return login, hostAndPort
	}
	return "", address
}

// loadOrCreateLayout chooses the network addresses of a local cluster's nodes. It reuses those that
// an earlier start saved in the cluster's folder, unless they are now in use. Otherwise it
// allocates new ones and saves them.
func (s *Supervisor) loadOrCreateLayout() error {
	o := s.options
	before, err := ReadLayout(o.Dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	case len(before.Nodes) != o.Nodes || before.Protocol != o.Protocol:
		return fmt.Errorf("%s holds a cluster of %d nodes with %s, not of %d with %s; use another folder, or take its data away", o.Dir, len(before.Nodes), before.Protocol, o.Nodes, o.Protocol)
	case o.Namespaces || s.reservations.reserve(before.Nodes):
		s.addLogins(before.Nodes) // The cluster may have run without TLS so far.
		return s.updateLayout(func(l *Layout) { *l = before })
	default:
		o.Log.Info("the cluster's previous addresses are in use, so it gets new ones")
	}
	nodes, err := s.allocateAddresses(1, o.Nodes)
	if err != nil {
		return err
	}
	for i := range before.Nodes {
		nodes[i].Removed = before.Nodes[i].Removed
	}
	return s.updateLayout(func(l *Layout) { *l = Layout{Schema: 1, Cluster: "local", Protocol: o.Protocol, Nodes: nodes} })
}

// firstPort is the default client port of node 1; node K uses firstPort+K-1. With the client port
// P, a node's peer port is P+100 and its admin port is P+200, and an idle listener at P+300
// reserves all three. If the default ports are taken, a cluster uses higher ones below the
// ephemeral range.
const firstPort = 4101

// HasDefaultPort reports whether an address has the default client port of a cluster's first node,
// 4101.
func HasDefaultPort(address string) bool {
	return strings.HasSuffix(address, ":"+strconv.Itoa(firstPort))
}

// allocateAddresses finds and reserves free addresses for count nodes, with consecutive IDs from
// firstID. It prefers the default ports, or those next to node 1's, because people can remember
// them.
func (s *Supervisor) allocateAddresses(firstID protocols.NodeID, count int) ([]NodeLayout, error) {
	base := firstPort
	if firstID > 1 {
		_, base = s.Layout().Nodes[0].clientHostPort()
	}
	for range 100 {
		nodes := make([]NodeLayout, count)
		for i := range nodes {
			id := firstID + protocols.NodeID(i)
			host, port := "127.0.0.1", base+int(id)-1
			if s.namespaces != nil {
				host, port = Host(id), base
			}
			at := func(offset int) string { return net.JoinHostPort(host, strconv.Itoa(port+offset)) }
			if nodes[i] = (NodeLayout{ID: id, Clients: at(0), Peers: at(100), Admin: at(200)}); s.options.Foreign != nil {
				nodes[i] = NodeLayout{ID: id, Clients: at(s.options.Foreign.Port - port)}
			}
		}
		s.addLogins(nodes)
		if s.namespaces != nil || s.reservations.reserve(nodes) {
			return nodes, nil
		}
		base = 10_000 + 400*rand.IntN(55)
	}
	return nil, errors.New("no free ports were found")
}

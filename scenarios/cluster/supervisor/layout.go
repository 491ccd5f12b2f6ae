package supervisor

import (
	"bytes"
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network/server/nodeconfig"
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

// NodeLayout holds the addresses of a node. In network namespaces the addresses are not on loopback
// and need a login, so those that speak HTTP begin with NAME:PASSWORD@.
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

// update changes the layout, and replaces its file as a whole. That holds a secret.
func (s *Supervisor) update(change func(*Layout)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.layout
	s.layout.Nodes = slices.Clone(before.Nodes) // others may be reading them
	if change(&s.layout); reflect.DeepEqual(s.layout, before) {
		return nil
	}
	text, _ := json.MarshalIndent(s.layout, "", "  ") // it is plain data
	name := filepath.Join(s.options.Dir, layoutFile)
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
	_, err := fetch(ctx, http.MethodGet, admin+"/readyz", "", nil)
	return err
}

// fetch returns the body of the answer to an HTTP request. If its status is not OK, the error is
// the first line of that body.
func fetch(ctx context.Context, method, where, token string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+where, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	said, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if line, _, _ := strings.Cut(string(said), "\n"); response.StatusCode != http.StatusOK {
		err = errors.New(cmp.Or(line, response.Status))
	}
	return said, err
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
	host, port := n.door()
	return net.JoinHostPort(host, strconv.Itoa(port+300))
}

// door returns the parts of the address for clients.
func (n *NodeLayout) door() (host string, port int) {
	_, address := splitLogin(n.Clients)
	host, digits, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(digits)
	return host, port
}

// requireLogin puts a login into the admin address, and into the clients' if they speak HTTP.
func (n *NodeLayout) requireLogin(login string, clientsSpeakHTTP bool) {
	if n.Admin = login + "@" + n.Admin; clientsSpeakHTTP {
		n.Clients = login + "@" + n.Clients
	}
}

// splitLogin splits [NAME:PASSWORD@]host:port.
func splitLogin(address string) (login, hostAndPort string) {
	if login, hostAndPort, ok := strings.Cut(address, "@"); ok {
		return login, hostAndPort
	}
	return "", address
}

// arrange takes over the layout that the folder has, or makes one.
func (s *Supervisor) arrange() error {
	o := s.options
	before, err := ReadLayout(o.Dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	case len(before.Nodes) != o.Nodes || before.Protocol != o.Protocol:
		return fmt.Errorf("%s holds a cluster of %d nodes with %s, not of %d with %s; use another folder, or take its data away", o.Dir, len(before.Nodes), before.Protocol, o.Nodes, o.Protocol)
	case o.Namespaces || s.claims.take(before.Nodes):
		s.layout = before
		return nil
	default:
		o.Log.Info("the addresses of the last time are taken; there are new ones")
	}
	nodes, err := s.place(1, o.Nodes)
	if err != nil {
		return err
	}
	for i := range before.Nodes {
		nodes[i].Removed = before.Nodes[i].Removed
	}
	return s.update(func(l *Layout) { *l = Layout{Schema: 1, Cluster: "local", Protocol: o.Protocol, Nodes: nodes} })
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

// place assigns free addresses to count nodes, starting at first: the usual ones, or those
// next to node 1's, if they are free, so that people can remember them.
func (s *Supervisor) place(first protocols.NodeID, count int) ([]NodeLayout, error) {
	base := firstPort
	if first > 1 {
		_, base = s.Layout().Nodes[0].door()
	}
	for range 100 {
		nodes := make([]NodeLayout, count)
		for i := range nodes {
			id := first + protocols.NodeID(i)
			host, port := "127.0.0.1", base+int(id)-1
			if s.spaces != nil {
				host, port = hostOf(id), base
			}
			at := func(offset int) string { return net.JoinHostPort(host, strconv.Itoa(port+offset)) }
			nodes[i] = NodeLayout{ID: id, Clients: at(0), Peers: at(100), Admin: at(200)}
			if s.spaces != nil {
				nodes[i].requireLogin("supervisor:"+cryptorand.Text(), !nodeconfig.Znodes(s.options.Protocol))
			}
		}
		if s.spaces != nil || s.claims.take(nodes) {
			return nodes, nil
		}
		base = 10_000 + 400*rand.IntN(55)
	}
	return nil, errors.New("no free ports were found")
}

package cluster

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// namespaces gives each node a network namespace, joined by a bridge. The kernel drops
// traffic on cut links, through a route to nowhere in the sender's namespace.
type namespaces struct {
	prefix string // of all names, at most 8 letters
	nodes  int
	// shape builds the tc arguments for a slow link, nil if none work here; kills says that
	// ss can end a connection.
	shape func(delay time.Duration) []string
	kills bool
}

// subnet is where the namespaces are; the bridge has .254.
const subnet = "10.213.87."

// MissingNamespaces says why namespaces are unavailable here, "" if they are available.
func MissingNamespaces() string {
	if os.Geteuid() != 0 {
		return "that needs root"
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return "the program ip is missing (Debian: apt-get install iproute2)"
	}
	probe := fmt.Sprintf("qlp%d", os.Getpid()%100000)
	if err := ip("netns", "add", probe); err != nil {
		return "this machine makes no network namespaces: " + err.Error()
	}
	defer ip("netns", "delete", probe)
	if err := ip("link", "add", probe, "type", "bridge"); err != nil {
		return "this machine makes no bridges: " + err.Error()
	}
	ip("link", "delete", probe)
	return ""
}

// ip runs the program ip.
func ip(arguments ...string) error {
	out, err := exec.Command("ip", arguments...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(arguments, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

func newNamespaces(nodes int) (*namespaces, error) {
	n := &namespaces{prefix: fmt.Sprintf("ql%d", os.Getpid()%100000), nodes: nodes}
	steps := [][]string{
		{"link", "add", n.prefix, "type", "bridge"},
		{"address", "add", subnet + "254/24", "dev", n.prefix},
		{"link", "set", n.prefix, "up"},
	}
	for node := 1; node <= nodes; node++ {
		name, outer, inner := n.name(node), fmt.Sprintf("%sv%d", n.prefix, node), fmt.Sprintf("%sw%d", n.prefix, node)
		steps = append(
			steps, []string{"netns", "add", name},
			[]string{"link", "add", outer, "type", "veth", "peer", "name", inner},
			[]string{"link", "set", outer, "master", n.prefix, "up"},
			[]string{"link", "set", inner, "netns", name},
			[]string{"-n", name, "address", "add", n.host(node) + "/24", "dev", inner},
			[]string{"-n", name, "link", "set", inner, "up"},
			[]string{"-n", name, "link", "set", "lo", "up"},
		)
	}
	for _, step := range steps {
		if err := ip(step...); err != nil {
			n.close()
			return nil, err
		}
	}
	n.probe()
	return n, nil
}

func (n *namespaces) name(node int) string { return fmt.Sprintf("%sn%d", n.prefix, node) }

func (n *namespaces) host(node int) string { return fmt.Sprint(subnet, node) }

// layout returns the addresses of the nodes, which have a host each.
func (n *namespaces) layout() []NodeLayout {
	var nodes []NodeLayout
	for node := 1; node <= n.nodes; node++ {
		at := func(offset int) string { return net.JoinHostPort(n.host(node), strconv.Itoa(firstPort+offset)) }
		nodes = append(nodes, NodeLayout{ID: protocols.NodeID(node), Clients: at(0), Peers: at(100), Admin: at(200)})
	}
	return nodes
}

func (n *namespaces) command(id protocols.NodeID, program string, arguments []string) *exec.Cmd {
	return exec.Command("ip", append([]string{"netns", "exec", n.name(int(id)), program}, arguments...)...)
}

// block makes senders start or stop dropping traffic to the others.
func (n *namespaces) block(verb string, pairs []network.Pair) error {
	var errs []error
	for _, pair := range pairs {
		errs = append(errs, ip("-n", n.name(int(pair.From)), "route", verb, "blackhole", n.host(int(pair.To))+"/32"))
	}
	return errors.Join(errs...)
}

func (n *namespaces) strike(f sim.Fault) error {
	switch f.Kind {
	case sim.CutLinks:
		return n.block("add", f.Pairs)
	case sim.HealLinks:
		return n.block("delete", f.Pairs)
	case sim.SetLinks:
		return n.set(f.Conditions, f.Pairs)
	}
	var errs []error
	for _, pair := range f.Pairs {
		errs = append(errs, n.breakUp(pair))
	}
	return errors.Join(errs...)
}

// set delays everything the pairs' senders send, to any receiver, by the typical delay.
func (n *namespaces) set(conditions network.Conditions, pairs []network.Pair) error {
	if n.shape == nil {
		return fmt.Errorf("%w: the kernel has no queue that delays", ErrImpossible)
	}
	delay := conditions.Delay.Typical()
	var errs []error
	set := map[protocols.NodeID]bool{}
	for _, pair := range pairs {
		switch {
		case set[pair.From]:
		case delay < time.Millisecond: // that of the machine will do
			n.queue(int(pair.From), "delete")
		default:
			errs = append(errs, n.queue(int(pair.From), "replace", n.shape(delay)...))
		}
		set[pair.From] = true
	}
	return errors.Join(errs...)
}

// queue sets how a node's host queues what it sends.
func (n *namespaces) queue(node int, verb string, words ...string) error {
	device := fmt.Sprintf("%sw%d", n.prefix, node)
	return ip(append([]string{"netns", "exec", n.name(node), "tc", "qdisc", verb, "dev", device, "root"}, words...)...)
}

// The ways to slow a link: delay its traffic or, where the kernel cannot, limit its
// bandwidth so that it queues, and drops packets that would wait longer.
func delayed(delay time.Duration) []string { return []string{"netem", "delay", delay.String()} }

func narrow(delay time.Duration) []string {
	return []string{"tbf", "rate", "1mbit", "burst", "2000", "latency", delay.String()}
}

// probe finds out what the kernel can do to links.
func (n *namespaces) probe() {
	for _, shape := range []func(time.Duration) []string{delayed, narrow} {
		if n.queue(1, "replace", shape(100*time.Millisecond)...) == nil {
			n.queue(1, "delete")
			n.shape = shape
			break
		}
	}
	n.kills = killsConnections() == nil
}

// killsConnections tests whether ss ends a connection.
func killsConnections() error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer listener.Close()
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		return err
	}
	defer conn.Close()
	out, err := exec.Command("ss", "--kill", "--tcp", "dst", listener.Addr().String()).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	conn.SetReadDeadline(time.Now().Add(time.Second))
	if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		return errors.New("the kernel does not do it")
	}
	return nil
}

// breakUp ends all connections between two nodes, as a firewall reset does.
func (n *namespaces) breakUp(pair network.Pair) error {
	if !n.kills {
		return fmt.Errorf("%w: ss cannot end connections here", ErrImpossible)
	}
	return ip("netns", "exec", n.name(int(pair.From)), "ss", "--kill", "--tcp", "dst", n.host(int(pair.To)))
}

// close takes away all that can be; what is not there was not made.
func (n *namespaces) close() {
	for node := 1; node <= n.nodes; node++ {
		ip("link", "delete", fmt.Sprintf("%sv%d", n.prefix, node))
		ip("netns", "delete", n.name(node))
	}
	ip("link", "delete", n.prefix)
}

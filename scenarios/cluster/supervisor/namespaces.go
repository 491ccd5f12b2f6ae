package supervisor

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// namespaces gives each node a Linux network namespace, and joins them by a bridge. A link is cut
// by a blackhole route in the sender's namespace.
type namespaces struct {
	// prefix is the name of the bridge, and begins the name of each namespace. It has at most 8
	// characters.
	prefix string
	// nodes is the number of nodes, which is also the highest node ID.
	nodes protocols.NodeID
}

// CheckNamespaces returns nil if this process can create network namespaces and bridges, and
// otherwise the reason why not.
func CheckNamespaces() error {
	if os.Geteuid() != 0 {
		return errors.New("network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return errors.New("the program ip is missing (Debian: apt-get install iproute2)")
	}
	probe := fmt.Sprintf("qlp%d", os.Getpid()%100000)
	if err := runIP("netns add %s", probe); err != nil {
		return fmt.Errorf("this machine cannot create network namespaces: %w", err)
	}
	defer runIP("netns delete %s", probe)
	if err := runIP("link add %s type bridge", probe); err != nil {
		return fmt.Errorf("this machine cannot create bridges: %w", err)
	}
	runIP("link delete %s", probe)
	return nil
}

// runIP formats a script, and runs ip(8) once for each of its lines until one fails.
func runIP(format string, args ...any) error {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", strings.TrimSpace(line), err, bytes.TrimSpace(out))
		}
	}
	return nil
}

// newNamespaces creates a Linux network namespace for each of the given number of nodes, and a
// network bridge that connects them.
func newNamespaces(nodes int) (*namespaces, error) {
	n := &namespaces{prefix: fmt.Sprintf("ql%d", os.Getpid()%100000), nodes: protocols.NodeID(nodes)}
	err := runIP(`link add %[1]s type bridge
		address add %[2]s/24 dev %[1]s
		link set %[1]s up`, n.prefix, hostOf(254))
	for id := protocols.NodeID(1); id <= n.nodes && err == nil; id++ {
		// Outside, a node's link has the name of its namespace; inside it is eth0.
		err = runIP(`netns add %[1]s
			link add %[1]s type veth peer name eth0 netns %[1]s
			link set %[1]s master %[2]s up
			-n %[1]s address add %[3]s/24 dev eth0
			-n %[1]s link set eth0 up
			-n %[1]s link set lo up`, n.name(id), n.prefix, hostOf(id))
	}
	return n, err // The caller must close n even after an error.
}

// name returns the name of the Linux network namespace in which a node runs.
func (n *namespaces) name(id protocols.NodeID) string { return fmt.Sprintf("%sn%d", n.prefix, id) }

// hostOf returns the IP address that node id has in its Linux network namespace. hostOf(254) is the
// address of the bridge that joins the namespaces.
func hostOf(id protocols.NodeID) string { return fmt.Sprintf("10.213.87.%d", id) }

// injectLinkFault makes the kernel cut, heal, delay or reset the one-way links in f.Pairs, between
// nodes that run in their own network namespaces. A delay applies to all packets of a link's
// sender, whatever their destination.
func (n *namespaces) injectLinkFault(f sim.Fault) (err error) {
	for _, pair := range f.Pairs {
		switch sender, receiver := n.name(pair.From), hostOf(pair.To); f.Kind {
		case sim.CutLinks:
			err = errors.Join(err, runIP("-n %s route add blackhole %s/32", sender, receiver))
		case sim.HealLinks:
			err = errors.Join(err, runIP("-n %s route delete blackhole %s/32", sender, receiver))
		case sim.SetLinks:
			err = cmp.Or(err, delayOutgoing(sender, f.Conditions.Delay.Typical()))
		default:
			err = cmp.Or(err, resetConnections(sender, receiver))
		}
	}
	return err
}

// delayOutgoing delays all packets that leave a network namespace. If the kernel lacks netem, it
// limits the bandwidth instead, so that packets queue for up to delay.
func delayOutgoing(namespace string, delay time.Duration) error {
	const queue = "netns exec %s tc qdisc replace dev eth0 root "
	if delay < time.Millisecond { // The machine's own latency is close enough.
		runIP("netns exec %s tc qdisc delete dev eth0 root", namespace)
	} else if runIP(queue+"netem delay %v", namespace, delay) != nil && runIP(queue+"tbf rate 1mbit burst 2000 latency %v", namespace, delay) != nil {
		return fmt.Errorf("%w: the kernel has no queue that delays", ErrImpossible)
	}
	return nil
}

// resetConnections closes all TCP connections from a network namespace to host, as a firewall's
// reset would. The tool that it uses, ss(8), reports no error if the kernel cannot close them, so
// resetConnections compares the connections before and after.
func resetConnections(namespace, host string) error {
	ss := func(how string) ([]byte, error) {
		return exec.Command("ip", "netns", "exec", namespace, "ss", "--no-header", "--tcp", how, "state", "established", "dst", host).Output()
	}
	open, _ := ss("--numeric")
	ended, err := ss("--kill")
	left, _ := ss("--numeric") // A connection may have ended by itself meanwhile.
	if err != nil || len(open) > 0 && len(ended) == 0 && len(left) > 0 {
		return fmt.Errorf("%w: ss cannot end connections here", ErrImpossible)
	}
	return nil
}

// close deletes the nodes' Linux network namespaces and the bridge device that connects them. It
// ignores errors, because some of them may never have been created.
func (n *namespaces) close() {
	for id := protocols.NodeID(1); id <= n.nodes; id++ {
		runIP("link delete %s", n.name(id))
		runIP("netns delete %s", n.name(id))
	}
	runIP("link delete %s", n.prefix)
}

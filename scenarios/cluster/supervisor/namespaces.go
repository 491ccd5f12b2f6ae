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

// namespaces gives each node a network namespace, joined by a bridge. The kernel drops
// traffic on cut links, through a route to nowhere in the sender's namespace.
type namespaces struct {
	prefix string // of all names, at most 8 letters
	nodes  protocols.NodeID
}

// MissingNamespaces says why namespaces are unavailable here, "" if they are available.
func MissingNamespaces() string {
	if os.Geteuid() != 0 {
		return "that needs root"
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return "the program ip is missing (Debian: apt-get install iproute2)"
	}
	probe := fmt.Sprintf("qlp%d", os.Getpid()%100000)
	if err := ip("netns add %s", probe); err != nil {
		return "this machine makes no network namespaces: " + err.Error()
	}
	defer ip("netns delete %s", probe)
	if err := ip("link add %s type bridge", probe); err != nil {
		return "this machine makes no bridges: " + err.Error()
	}
	ip("link delete %s", probe)
	return ""
}

// ip runs the program ip once for each line of a script, until one fails.
func ip(format string, args ...any) error {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", strings.TrimSpace(line), err, bytes.TrimSpace(out))
		}
	}
	return nil
}

func newNamespaces(nodes int) (*namespaces, error) {
	n := &namespaces{prefix: fmt.Sprintf("ql%d", os.Getpid()%100000), nodes: protocols.NodeID(nodes)}
	err := ip(`link add %[1]s type bridge
		address add %[2]s/24 dev %[1]s
		link set %[1]s up`, n.prefix, hostOf(254))
	for id := protocols.NodeID(1); id <= n.nodes && err == nil; id++ {
		// Outside, a node's link has the name of its namespace; inside it is eth0.
		err = ip(`netns add %[1]s
			link add %[1]s type veth peer name eth0 netns %[1]s
			link set %[1]s master %[2]s up
			-n %[1]s address add %[3]s/24 dev eth0
			-n %[1]s link set eth0 up
			-n %[1]s link set lo up`, n.name(id), n.prefix, hostOf(id))
	}
	return n, err // even then it has to be closed
}

func (n *namespaces) name(id protocols.NodeID) string { return fmt.Sprintf("%sn%d", n.prefix, id) }

// hostOf returns the address of a node in its namespace; the bridge has that of number 254.
func hostOf(id protocols.NodeID) string { return fmt.Sprintf("10.213.87.%d", id) }

// strike applies a fault to the links in its Pairs.
func (n *namespaces) strike(f sim.Fault) (err error) {
	for _, pair := range f.Pairs {
		switch sender, receiver := n.name(pair.From), hostOf(pair.To); f.Kind {
		case sim.CutLinks:
			err = errors.Join(err, ip("-n %s route add blackhole %s/32", sender, receiver))
		case sim.HealLinks:
			err = errors.Join(err, ip("-n %s route delete blackhole %s/32", sender, receiver))
		case sim.SetLinks:
			err = cmp.Or(err, delay(sender, f.Conditions.Delay.Typical()))
		default:
			err = cmp.Or(err, breakUp(sender, receiver))
		}
	}
	return err
}

// delay delays everything that a namespace sends, to any receiver. Where the kernel cannot, it
// limits the bandwidth so that packets queue, and drops those that would wait longer.
func delay(sender string, by time.Duration) error {
	const queue = "netns exec %s tc qdisc replace dev eth0 root "
	if by < time.Millisecond { // that of the machine will do
		ip("netns exec %s tc qdisc delete dev eth0 root", sender)
	} else if ip(queue+"netem delay %v", sender, by) != nil && ip(queue+"tbf rate 1mbit burst 2000 latency %v", sender, by) != nil {
		return fmt.Errorf("%w: the kernel has no queue that delays", ErrImpossible)
	}
	return nil
}

// breakUp ends all connections from a namespace to a host, as a firewall reset does. ss lists
// those that it has ended, and is silent about those that the kernel cannot end.
func breakUp(sender, receiver string) error {
	ss := func(how string) ([]byte, error) {
		return exec.Command("ip", "netns", "exec", sender, "ss", "--no-header", "--tcp", how, "state", "established", "dst", receiver).Output()
	}
	open, _ := ss("--numeric")
	ended, err := ss("--kill")
	left, _ := ss("--numeric") // a connection may have ended by itself meanwhile
	if err != nil || len(open) > 0 && len(ended) == 0 && len(left) > 0 {
		return fmt.Errorf("%w: ss cannot end connections here", ErrImpossible)
	}
	return nil
}

// close takes away all that can be; what is not there was not made.
func (n *namespaces) close() {
	for id := protocols.NodeID(1); id <= n.nodes; id++ {
		ip("link delete %s", n.name(id))
		ip("netns delete %s", n.name(id))
	}
	ip("link delete %s", n.prefix)
}

package supervisor

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/proxy"
)

// namespaces gives each node a Linux network namespace with one interface. The other end of each is in a further
// namespace, where a switch in this process forwards the frames. The namespaces have no names, so they vanish with
// their last process.
type namespaces map[protocols.NodeID]*os.File

// labID stands for this process's own namespace in addresses, and switchID for that of the switch.
const (
	labID    = 254
	switchID = 255
)

// Host returns the IP address that a node has in its network namespace.
func Host(id protocols.NodeID) string { return fmt.Sprintf("10.213.87.%d", id) }

// LabHost returns the IP address from which this process reaches the nodes in network namespaces.
func LabHost() string { return Host(labID) }

// findIP returns the path of ip(8), which is often outside an ordinary user's PATH.
func findIP() (string, error) {
	for _, name := range []string{"ip", "/usr/sbin/ip", "/sbin/ip"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("the program ip is missing\n  hint: on Debian, apt-get install iproute2")
}

// runIP runs the commands of ip(8) in a script, in the namespace of a node. The script can name the switch's namespace
// as /proc/self/fd/3.
func (n namespaces) runIP(id protocols.NodeID, format string, args ...any) error {
	ip, err := findIP()
	if err != nil {
		return err
	}
	var output bytes.Buffer
	command := exec.Command(ip, "-batch", "-")
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(fmt.Sprintf(format, args...)), &output, &output
	command.ExtraFiles = []*os.File{n[switchID]}
	if err := n.enter(id, command.Run); err != nil {
		return fmt.Errorf("the network cannot be set up: ip: %w: %s", err, bytes.TrimSpace(output.Bytes()))
	}
	return nil
}

// connect creates the namespaces of the given number of nodes, and returns the switch between them and this process,
// which must be isolated. The caller must close n even after an error.
func (n namespaces) connect(nodes int) (*proxy.Mesh, error) {
	var err error
	if n[switchID], err = newNamespace(); err != nil {
		return nil, err
	}
	ports := map[protocols.NodeID]io.ReadWriteCloser{}
	for id := protocols.NodeID(1); int(id) <= nodes && err == nil; id++ {
		if n[id], err = newNamespace(); err == nil {
			err = n.addPort(id, ports)
		}
	}
	if err == nil {
		err = n.addPort(labID, ports)
	}
	mesh := proxy.NewSwitch(ports, labID)
	return mesh, err
}

// addPort gives a namespace its interface, and adds the other end to ports.
func (n namespaces) addPort(id protocols.NodeID, ports map[protocols.NodeID]io.ReadWriteCloser) error {
	name := fmt.Sprint("n", id)
	err := n.runIP(id, `link add name eth0 address 02:00:00:00:00:%02x type veth peer name %s netns /proc/self/fd/3
		address add %s/24 dev eth0
		link set dev eth0 up
		link set dev lo up
`, id, name, Host(id))
	if err != nil {
		return err
	}
	if err := n.runIP(switchID, "link set dev %s up\n", name); err != nil {
		return err
	}
	return n.enter(switchID, func() error {
		port, err := openPort(name)
		if err == nil {
			ports[id] = port
		}
		return err
	})
}

// resetConnections closes all TCP connections from the current network namespace to host, as a firewall's
// reset would. The tool that it uses, ss(8), reports no error if the kernel cannot close them, so
// resetConnections compares the connections before and after.
func resetConnections(host string) error {
	ss := func(how string) ([]byte, error) {
		return exec.Command("ss", "--no-header", "--tcp", how, "state", "established", "dst", host).Output()
	}
	open, _ := ss("--numeric")
	ended, err := ss("--kill")
	left, _ := ss("--numeric") // A connection may have ended by itself meanwhile.
	if err != nil || len(open) > 0 && len(ended) == 0 && len(left) > 0 {
		return fmt.Errorf("%w: ss cannot end connections here", ErrImpossible)
	}
	return nil
}

// close gives up the namespaces. The kernel would remove this process's interface only later, when the next cluster may need its name.
func (n namespaces) close() {
	if n[switchID] != nil {
		n.runIP(labID, "link delete dev eth0\n") // It may never have been created.
	}
	for _, file := range n {
		file.Close()
	}
}

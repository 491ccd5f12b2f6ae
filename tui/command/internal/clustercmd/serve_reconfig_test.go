package clustercmd

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// line returns the server.N line of s, which has the given ID.
func (s *zooServer) line(id int, role string) string {
	return fmt.Sprintf("server.%d=%s:0:%s;%s", id, s.peers, role, s.clients)
}

// tryReconfig sends a reconfig request in a new session, and returns the code in its response.
func (s *zooServer) tryReconfig(change zookeeper.ReconfigRequest) (tree.Code, error) {
	conn, err := net.Dial("tcp", s.clients)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	change.FromVersion = -1
	var response []byte
	for _, packet := range [][]byte{
		jute.AppendConnectRequest(nil, zookeeper.ConnectRequest{Timeout: 4000}),
		jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}),
	} {
		var length uint32
		conn.Write(packet) // If this fails, so does the read.
		if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
			return 0, err
		}
		response = make([]byte, length)
		if _, err := io.ReadFull(conn, response); err != nil {
			return 0, err
		}
	}
	return tree.Code(binary.BigEndian.Uint32(response[12:])), nil // The code follows the xid and the zxid.
}

// reconfig repeats a reconfig request until it succeeds, as an operator of Kubernetes does.
func (s *zooServer) reconfig(change zookeeper.ReconfigRequest) {
	s.t.Helper()
	s.awaitText(fmt.Sprintf("reconfig %+v", change), "code 0, error <nil>", func() string {
		code, err := s.tryReconfig(change)
		return fmt.Sprintf("code %d, error %v", code, err)
	})
}

// mustRun runs a command of quorumlab against s, and returns its output.
func (s *zooServer) mustRun(command string) string {
	s.t.Helper()
	code, output := s.runShell("quorumlab " + command + " --timeout 20s --servers " + s.clients)
	if code != 0 {
		s.t.Fatalf("%s: %s\nthe log:\n%s", command, output, s.read("stderr"))
	}
	return output
}

// No server starts with a file that names a server that starts later.
func TestGrowAndShrinkByReconfig(t *testing.T) {
	t.Parallel()
	a, b, c, d := newZooServer(t, 1), newZooServer(t, 2), newZooServer(t, 3), newZooServer(t, 4)
	const settings = "tickTime=200\nstandaloneEnabled=false\nreconfigEnabled=true\nskipACL=yes\n" + superDigestLine
	fileOfA := settings + a.line(1, "participant") + "\n"
	a.start(fileOfA)
	a.mustRun("kv put greeting hello")
	if code, err := a.tryReconfig(zookeeper.ReconfigRequest{Joining: d.line(2, "participant")}); code != tree.NewConfigNoQuorum {
		t.Fatalf("a second voter that is not running: code %d, error %v", code, err)
	}

	// Server 2 starts first and is added then, and server 3 in the opposite order.
	fileOfB := fileOfA + b.line(2, "participant") + "\n"
	b.start(fileOfB)
	b.awaitLog("node 1 cannot verify a caller as node 2")
	a.reconfig(zookeeper.ReconfigRequest{Joining: b.line(2, "participant")})
	b.reconfig(zookeeper.ReconfigRequest{Joining: c.line(3, "participant")})
	c.start(fileOfB + c.line(3, "observer") + "\n")
	c.await("GET /commands/srvr", "follower")
	c.awaitText("the dynamic file", c.line(3, "participant"), func() string {
		_, text := c.runShell(`cat "$(sed -n 's/^dynamicConfigFile=//p' zoo.cfg)"`)
		return text
	})
	c.await("GET /commands/voting_view", c.peers)

	// Server 1 misses that server 4 takes the place of server 2, and then needs it for a quorum.
	a.awaitText("peers.json", c.peers, func() string { return a.read("quorumlab/peers.json") })
	a.kill()
	d.start(settings + b.line(2, "participant") + "\n" + c.line(3, "participant") + "\n" + d.line(4, "observer") + "\n")
	c.reconfig(zookeeper.ReconfigRequest{Joining: d.line(4, "participant"), Leaving: "2"})
	b.kill()
	a.start(fileOfA)
	a.mustRun("kv put greeting again")
	c.kill()
	a.mustRun("kv put greeting once-more")

	a.reconfig(zookeeper.ReconfigRequest{Leaving: "1,3"})
	a.kill()
	d.mustRun("kv put greeting alone")
	d.await("GET /commands/srvr", "leader")
	if _, members := d.runShell("quorumlab cluster members --servers " + d.admin); !strings.Contains(members, "4") || strings.ContainsAny(members, "123") {
		t.Errorf("the voters are %s", members)
	}
	onlyItsFile := fmt.Sprintf(`{"2":%q,"3":%q}`, b.peers, c.peers)
	d.awaitText("peers.json", onlyItsFile, func() string { return d.read("quorumlab/peers.json") })
}

// Each server is reachable only at the second address of its line.
func TestServersWithSeveralAddresses(t *testing.T) {
	t.Parallel()
	a, b, unused := newZooServer(t, 1), newZooServer(t, 2), newZooServer(t, 3)
	// 192.0.2.0/24 is reserved for documents, so no server can listen there.
	a.start(fmt.Sprintf("multiAddress.enabled=true\nserver.1=%s:0|%s:0\nserver.2=192.0.2.1:2888:0|%s:0\n", unused.peers, a.peers, b.peers))
	b.start(fmt.Sprintf("multiAddress.enabled=true\nserver.1=127.0.0.1:1:0|%s:0\nserver.2=192.0.2.1:2888:0|%s:0\n", a.peers, b.peers))
	a.mustRun("kv put greeting hello")
	b.awaitLog("only at its other addresses")
}

// Without reconfigEnabled the files decide who votes, so an outdated one would undo the clients' changes.
func TestOutdatedFileCannotUndoAReconfig(t *testing.T) {
	t.Parallel()
	a, b := newZooServer(t, 1), newZooServer(t, 2)
	const settings = "tickTime=200\nstandaloneEnabled=false\nskipACL=yes\n"
	outdated := settings + a.line(1, "participant") + "\n"
	current := outdated + b.line(2, "participant") + "\n"
	a.start(outdated + "reconfigEnabled=true")
	a.mustRun("kv put greeting hello")
	b.start(current + "reconfigEnabled=true")
	a.reconfig(zookeeper.ReconfigRequest{Joining: b.line(2, "participant")})
	a.awaitText("voters.json", "[1,2]", func() string { return a.read("quorumlab/voters.json") })
	a.kill()
	a.configure(outdated)
	if code, output := a.runShell("quorumlab serve --config zoo.cfg --check"); code == 0 || !strings.Contains(output, "reconfig") {
		t.Errorf("code %d, %s", code, output)
	}
	a.start(current)
	a.mustRun("kv get greeting")
	a.kill()
	a.configure(outdated)
	if code, output := a.runShell("quorumlab serve --config zoo.cfg --check"); code != 0 {
		t.Errorf("after a start with the current voters, the file cannot be edited: %s", output)
	}
}

package clustercmd

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols/zookeeper/tree"
)

// zooEnsemble is five servers with a zoo.cfg each, and a client that writes to them.
type zooEnsemble struct {
	*testing.T
	// servers[i] has the ID i+1.
	servers []*zooServer
	client  *zkclient.Client
	// written receives the path of each znode whose creation is acknowledged.
	written chan string
	// acknowledged holds the paths that have been taken from written.
	acknowledged []string
}

// restart kills the given servers in turn, and starts each with a file that lists the first size servers.
func (e *zooEnsemble) restart(size int, ids ...int) {
	lines := "tickTime=200\n"
	for i, s := range e.servers[:size] {
		lines += fmt.Sprintf("server.%d=%s:0\n", i+1, s.peers)
	}
	for _, id := range ids {
		s := e.servers[id-1]
		s.kill()
		s.start(lines)
		s.await("GET /commands/ruok", "ruok")
	}
}

// write creates znodes until ctx is canceled.
func (e *zooEnsemble) write(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		path := fmt.Sprint("/n", i)
		if result, err := e.client.Call(ctx, tree.Operation{Op: tree.Create, Path: path, ACL: tree.OpenACL()}); err == nil && result.Code == tree.OK {
			select {
			case e.written <- path:
			case <-ctx.Done():
			}
		}
	}
}

// awaitWrites waits until the client has made further writes, for as long as isDone returns false.
func (e *zooEnsemble) awaitWrites(what string, isDone func() bool) {
	e.Helper()
	timeout := time.After(time.Minute)
	for count := 0; count < 2*cap(e.written) || !isDone(); count++ {
		select {
		case path := <-e.written:
			e.acknowledged = append(e.acknowledged, path)
		case <-timeout:
			e.Fatalf("timed out: %s; the log of server 3:\n%s", what, e.servers[2].read("stderr"))
		}
	}
}

// read returns the result of a read at the client's server.
func (e *zooEnsemble) read(op tree.Op, path string) tree.Result {
	ctx, cancel := context.WithTimeout(e.Context(), 30*time.Second)
	defer cancel()
	result, _ := e.client.Call(ctx, tree.Operation{Op: op, Path: path}) // A failed read shows as a wrong result.
	return result
}

// awaitVoters waits until /zookeeper/config lists the given number of participants and no other server.
func (e *zooEnsemble) awaitVoters(size int) {
	e.Helper()
	e.awaitWrites(fmt.Sprint(size, " servers vote"), func() bool {
		config := e.read(tree.GetData, "/zookeeper/config").Data
		return strings.Count(config, "participant") == size && strings.Count(config, "server.") == size
	})
}

// surviveLossOf kills the given servers, expects further writes, and starts them again.
func (e *zooEnsemble) surviveLossOf(size int, ids ...int) {
	e.Helper()
	for _, id := range ids {
		e.servers[id-1].kill()
	}
	e.awaitWrites(fmt.Sprint("writes go on without the servers ", ids), func() bool { return true })
	e.restart(size, ids...)
}

func TestResizeByRollingRestarts(t *testing.T) {
	t.Parallel()
	e := &zooEnsemble{T: t, written: make(chan string, 50)}
	var addresses []string
	for id := 1; id <= 5; id++ {
		e.servers = append(e.servers, newZooServer(t, id))
		addresses = append(addresses, e.servers[id-1].clients)
	}
	e.client = zkclient.Connect(t.Context(), zkclient.Options{Servers: func() []string { return addresses }, SessionTimeout: 4 * time.Second})
	defer e.client.Close()
	ctx, stopWriting := context.WithCancel(t.Context())
	defer stopWriting()
	go e.write(ctx)

	e.restart(1, 1)
	e.awaitWrites("one server serves", func() bool { return true })
	e.restart(3, 1, 2, 3)
	e.awaitVoters(3)
	e.surviveLossOf(3, 1)

	e.restart(5, 4, 5, 1, 2, 3)
	e.awaitVoters(5)
	e.surviveLossOf(5, 1, 2)

	// A server that is restarted with the shorter list must still reach a leader that is not in it.
	for id := 1; id <= 3; id++ {
		e.restart(3, id)
		e.servers[id-1].await("GET /readyz", "ok\n")
	}
	e.awaitVoters(3)
	endsWithThird := fmt.Sprintf(`"3":%q}`, e.servers[2].peers)
	e.servers[0].awaitText("peers.json", endsWithThird, func() string { return e.servers[0].read("quorumlab/peers.json") })
	e.servers[3].kill()
	e.servers[4].kill()
	e.surviveLossOf(3, 1)

	stopWriting()
	e.read(tree.Sync, "/")
	exists := map[string]bool{}
	for _, name := range e.read(tree.GetChildren, "/").Children {
		exists["/"+name] = true
	}
	for _, path := range e.acknowledged {
		if !exists[path] {
			t.Fatalf("%s is lost, one of %d acknowledged writes", path, len(e.acknowledged))
		}
	}
}

// The new server is the only participant in its file, and is started while the old one does not know it.
func TestNewParticipantStartsNoSecondEnsemble(t *testing.T) {
	t.Parallel()
	old, observer, successor := newZooServer(t, 1), newZooServer(t, 2), newZooServer(t, 3)
	original := fmt.Sprintf("server.1=%s:0\nserver.2=%s:0:observer\n", old.peers, observer.peers)
	old.start(original)
	observer.start(original)
	old.await("GET /readyz", "ok\n")
	observer.kill()
	if code, output := old.runShell("quorumlab kv put a kept --servers " + old.clients); code != 0 {
		t.Fatal(output)
	}
	edited := fmt.Sprintf("server.1=%s:0:observer\nserver.3=%s:0\n", old.peers, successor.peers)
	successor.start(edited)
	successor.await("GET /readyz", "waiting for node 1")
	old.kill()
	old.start(edited)
	if _, output := old.runShell("quorumlab kv get a --timeout 15s --servers " + successor.clients); !strings.Contains(output, "kept") {
		t.Errorf("the new server answers %q", output)
	}
}

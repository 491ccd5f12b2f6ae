package clustercmd

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// Server 0 has lost its disk, server 1 lacks the last transactions, and server 2 has them all.
func TestTakeoverOfZooKeepersFolders(t *testing.T) {
	t.Parallel()
	data, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5")
	servers, lines := []*zooServer{newZooServer(t, 0), newZooServer(t, 1), newZooServer(t, 2)}, ""
	for id, s := range servers {
		lines += fmt.Sprintf("server.%d=%s:0\n", id, s.peers)
	}
	run := func(s *zooServer, line string) string {
		t.Helper()
		code, output := s.runShell(line)
		if code != 0 {
			t.Fatalf("%s: code %d, %s", line, code, output)
		}
		return output
	}
	run(servers[1], fmt.Sprintf("mkdir version-2 && cp %[1]s/snapshot.0 %[1]s/log.1 version-2", cli.QuoteArgument(data)))
	run(servers[2], "cp -r "+cli.QuoteArgument(servers[1].dir)+"/version-2 .")

	// A server that is restarted before the ensemble has formed must offer its copy again, with what ZooKeeper has added since.
	servers[2].start(lines)
	servers[2].awaitLog("a new cluster starts when all its members are up")
	servers[2].kill()
	run(servers[2], fmt.Sprintf("cp %s/* version-2", cli.QuoteArgument(data)))
	for _, s := range servers {
		s.start(lines)
	}
	for _, s := range servers {
		s.awaitLog("a restore is complete")
		s.await("GET /readyz", "ok\n")
		if loads := strings.Contains(s.read("stderr"), `and loads it" node=2 zxid=0x21`); loads != (s == servers[2]) {
			t.Errorf("the log is:\n%s", s.read("stderr"))
		}
	}
	run(servers[0], "quorumlab kv put a 1 --servers "+servers[0].clients)

	last := servers[2]
	last.kill()
	run(last, fmt.Sprintf("diff -r %s version-2", cli.QuoteArgument(data)))
	if output := run(last, "quorumlab serve --check --config zoo.cfg"); strings.Contains(output, "is taken over") {
		t.Errorf("the data would be taken over again: %s", output)
	}
	run(last, "touch version-2/log.100000001") // The operator has gone back to ZooKeeper for a while.
	if code, output := last.runShell("quorumlab serve --config zoo.cfg"); code != cli.ExitViolated || !strings.Contains(output, "since this server first started") {
		t.Errorf("code %d, %s", code, output)
	}
}

func TestTakeoverNeedsNoLogIfZooKeeperHasMadeItsFolder(t *testing.T) {
	t.Parallel()
	snapshot, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5/snapshot.0")
	const check = " && quorumlab serve --check --config idle.cfg"
	s := newZooServer(t, 1)
	s.write("idle.cfg", "dataDir=idle\ndataLogDir=log\nclientPort=2181\n")
	s.check("", []shellCase{
		{"mkdir -p idle/version-2 && cp " + cli.QuoteArgument(snapshot) + " idle/version-2" + check, cli.ExitUsage, "there is no log"},
		{"mkdir -p log/version-2" + check, 0, "is taken over"},
	})
}

// A listener at the client port stands for a ZooKeeper in another container.
func TestPreparedTakeoverWaitsForZooKeeper(t *testing.T) {
	t.Parallel()
	data, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5")
	s := newZooServer(t, 1)
	s.mustSucceed(fmt.Sprintf("mkdir version-2 && cp %[1]s/snapshot.0 %[1]s/log.1 version-2", cli.QuoteArgument(data)))
	zooKeeper, err := net.Listen("tcp", s.clients)
	if err != nil {
		t.Fatal(err)
	}
	defer zooKeeper.Close()
	s.start("", "--prepare")
	s.awaitLog("the node is prepared")
	s.mustSucceed(fmt.Sprintf("! test -e quorumlab && cp %[1]s/snapshot.14.snappy %[1]s/log.15 version-2", cli.QuoteArgument(data)))
	zooKeeper.Close()
	s.await("GET /readyz", "ok\n")
	if log := s.read("stderr"); !strings.Contains(log, "zxid=0x21 sessions=2") || strings.Contains(log, "of no use") {
		t.Errorf("the log is:\n%s", log)
	}

	s.kill()
	s.start("", "--prepare") // A unit may still have the flag.
	s.awaitLog("nothing to prepare")
	s.await("GET /readyz", "ok\n")
}

func TestPreparationEndsIfTheMembersChange(t *testing.T) {
	t.Parallel()
	data, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5")
	s := newZooServer(t, 1)
	s.mustSucceed("cp -r " + cli.QuoteArgument(data) + " version-2")
	zooKeeper, err := net.Listen("tcp", s.clients)
	if err != nil {
		t.Fatal(err)
	}
	defer zooKeeper.Close()
	own := "server.1=" + s.peers + ":0\n"
	s.start(own+"server.2=127.0.0.1:2:0\n", "--prepare")
	s.awaitLog("reads its data meanwhile")
	s.configure(own + "server.3=127.0.0.1:3:0\n")
	zooKeeper.Close()
	s.awaitLog("members have changed during the preparation")
}

// The first server has led, and has logged transactions that the others have discarded for an epoch without writes.
func TestTakeoverLeavesOutWhatALaterLeaderHasDiscarded(t *testing.T) {
	t.Parallel()
	data, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5")
	servers, lines := []*zooServer{newZooServer(t, 1), newZooServer(t, 2), newZooServer(t, 3)}, ""
	for i, s := range servers {
		lines += fmt.Sprintf("server.%d=%s:0\n", i+1, s.peers)
		s.mustSucceed(fmt.Sprintf("mkdir version-2 && cp %[1]s/snapshot.0 %[1]s/log.1 version-2 && echo %d >version-2/currentEpoch", cli.QuoteArgument(data), min(i, 1)))
	}
	servers[0].mustSucceed("cp " + cli.QuoteArgument(data) + "/log.15 version-2")
	for _, s := range servers {
		s.start(lines)
	}
	for _, s := range servers {
		s.await("GET /readyz", "ok\n")
		if log := s.read("stderr"); strings.Contains(log, "and loads it") != (s == servers[1]) || strings.Contains(log, "level=ERROR") {
			t.Errorf("the log is:\n%s", log)
		}
	}
}

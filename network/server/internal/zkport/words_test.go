package zkport_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

func (s *fixture) word(word string) string {
	s.t.Helper()
	return s.dial().word(word)
}

func (c *client) word(word string) string {
	c.t.Helper()
	c.write([]byte(word))
	answer, err := io.ReadAll(c.in)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(answer)
}

// Tools parse the answers: they are those of ZooKeeper 3.9.
func TestWords(t *testing.T) {
	s := newFixture(t, zkport.Config{Words: []string{"*"}, Settings: "clientPort=2181\n", Data: t.TempDir()})
	c, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	c.write(call(3, tree.GetData))
	c.answer(tree.GetData)
	const version = `Zookeeper version: 3\.9\.6-quorumlab-\d[-A-Za-z0-9.]*, built on \d\d/\d\d/\d{4} \d\d:\d\d UTC\n`
	const figures = `Latency min/avg/max: \d+/\d+\.\d/\d+\nReceived: \d+\nSent: \d+\nConnections: 2\nOutstanding: 0\n` +
		`Zxid: 0x500000001\nMode: leader\nNode count: 6\n`
	for word, want := range map[string]string{
		"ruok": "imok",
		"isro": "rw",
		"srvr": version + figures,
		"stat": version + `Clients:\n /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=2,sent=2\)\n /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=0,sent=0\)\n\n` + figures,
		"cons": ` /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=2,sent=2,sid=0x7,lop=GETD,est=\d+,to=5000,lcxid=0x3,lzxid=0x5,lresp=\d+,llat=\d+,minlat=\d+,avglat=\d+,maxlat=\d+\)\n` +
			` /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=0,sent=0\)\n\n`,
		"mntr": `zk_version\t3\.9\.6[^\n]*\nzk_server_state\tleader\nzk_peer_state\tleading - broadcast\n(zk_[a-z0-9_]+\t[0-9.]+\n)+`,
		"conf": "clientPort=2181\n",
		"envi": `Environment:\nzookeeper\.version=3\.9\.6(.*\n)+`,
		"dirs": `datadir_size: 0\nlogdir_size: 0\n`,
		"dump": `SessionTracker dump:\nGlobal Sessions\(2\):\n0x7\t5000ms\n0x8\t6000ms\nephemeral nodes dump:\nSessions with Ephemerals \(1\):\n0x7:\n\t/a\n\t/b\n`,
		"wchs": `2 connections watching 2 paths\nTotal watches:3\n`,
		"wchc": `0x7\n\t/a\n\t/b\n0x8\n\t/a\n\n`,
		"wchp": `/a\n\t0x7\n\t0x8\n/b\n\t0x7\n\n`,
		"gtmk": "306",
		"hash": "",
	} {
		if got := s.word(word); !regexp.MustCompile(`\A` + want + `\z`).MatchString(got) {
			t.Errorf("%s is answered with\n%s, want\n%s", word, got, want)
		}
	}
	if got := s.word("srst") + s.word("crst") + s.word("srvr"); !strings.Contains(got, "Server stats reset.\nConnection stats reset.\n") || !strings.Contains(got, "Received: 0\n") {
		t.Error(got)
	}
}

// Only srvr is answered to everybody, unless the configuration says more; and nothing of a node
// that is not there.
func TestWordsThatAreNotAllowed(t *testing.T) {
	s := newFixture(t, zkport.Config{Words: []string{"srvr"}})
	if got, want := s.word("ruok"), "ruok is not executed because it is not in the whitelist.\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	s.driver.Close()
	if got, want := s.word("srvr"), "This ZooKeeper instance is not currently serving requests\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestLargeWordAnswersCountAgainstMemory(t *testing.T) {
	config := zkport.Config{Words: []string{"*"}, Settings: strings.Repeat("x", 100<<10), Limits: zkport.Limits{Queue: 20 << 10}}
	runInVirtualTime(t, config, func(t *testing.T, s *fixture) {
		s.unbuffered(time.Hour) // It holds no memory, so the hard limit spares it.
		slow := s.pipe()
		slow.send([]byte("conf"))
		wantEqual(t, "length of a second large answer", len(s.pipe().word("conf")), 0)
		wantEqual(t, "small answer", s.pipe().word("ruok"), "imok")
		advance(checkInterval)
		s.wantDrops(map[string]float64{"output_memory_limit": 1})
		length, _ := io.Copy(io.Discard, slow.in)
		wantEqual(t, "length of the first answer", length, 100<<10)
		s.wantIdle(1)
	})
}

func TestUnreadWordAnswersHoldNoClientBack(t *testing.T) {
	config := zkport.Config{Words: []string{"*"}, Settings: strings.Repeat("x", 100<<10), Limits: zkport.Limits{Queue: 50 << 10}}
	runInVirtualTime(t, config, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		s.pipe().send([]byte("conf"))
		c.send(list(1))
		wantEqual(t, "listings that have reached the node", len(s.node.asked), 1)
	})
}

// An empty listing would claim that there are no sessions.
func TestBusyNodeGivesNoEmptyListing(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Words: []string{"*"}}, func(t *testing.T, s *fixture) {
		resume := make(chan struct{})
		s.node.onStatus = func() {
			go s.driver.Inspect(t.Context(), func(protocols.Node, time.Duration) { <-resume })
			synctest.Wait() // The other inspection is now next.
		}
		for _, word := range []string{"dump", "wchc", "wchp", "conf"} {
			wantEqual(t, word, s.pipe().word(word), "This ZooKeeper instance is not currently serving requests\n")
			resume <- struct{}{}
		}
		wantEqual(t, "status of the command", s.command("dump").Code, http.StatusServiceUnavailable)
		resume <- struct{}{}
	})
}

func TestMonitoringFollowsTheRole(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Words: []string{"*"}}, func(t *testing.T, s *fixture) {
		for role, isro := range map[string]string{"": "null", "read-only": "ro", "follower": "rw", "leader": "rw"} {
			s.node.status.Role = role
			wantEqual(t, role+": isro", s.pipe().word("isro"), isro)
			wantEqual(t, role+": ruok", s.pipe().word("ruok"), "imok")
			wantEqual(t, role+": mntr has followers", strings.Contains(s.pipe().word("mntr"), "synced_followers"), role == "leader")
			wantEqual(t, role+": status of ruok", s.command("ruok").Code, http.StatusOK)
			wantEqual(t, role+": is_leader", strings.Contains(s.command("lead").Body.String(), "true"), role == "leader")
			wantEqual(t, role+": read_only", strings.Contains(s.command("isro").Body.String(), "true"), role == "read-only")
		}
	})
}

func TestDirsMeasuresBothFolders(t *testing.T) {
	data := t.TempDir()
	if err := os.CopyFS(data, fstest.MapFS{"a": {Data: []byte("123")}, "log/b": {Data: []byte("45")}}); err != nil {
		t.Fatal(err)
	}
	for log, size := range map[string]int{"": 5, data + "/log": 2, data + "/missing": 0} {
		runInVirtualTime(t, zkport.Config{Words: []string{"*"}, Data: data, DataLog: log}, func(t *testing.T, s *fixture) {
			wantEqual(t, "word", s.pipe().word("dirs"), fmt.Sprintf("datadir_size: 5\nlogdir_size: %d\n", size))
			wantEqual(t, "command", s.command("dirs").Body.String(), fmt.Sprintf(`{"command":"dirs","datadir_size":5,"error":null,"logdir_size":%d}`+"\n", size))
		})
	}
}

// Words that follow each other without a break leave most of the event loop's time to the node.
func TestExpensiveWordsArePaced(t *testing.T) {
	const cost = 20 * time.Millisecond
	for _, word := range []string{"srvr", "dump"} {
		node, driver := newFakeNode(t)
		node.status.Role = "leader"
		starts := make(chan time.Time, 2)
		work := func() {
			began := time.Now()
			for time.Since(began) < cost {
			}
			starts <- began
		}
		if word == "dump" {
			node.onDump = work
		} else {
			node.onStatus = work
		}
		s := start(t, zkport.Config{Words: []string{"*"}}, driver)
		s.word(word)
		s.word(word)
		first, second := <-starts, <-starts
		if period := second.Sub(first); period < 5*cost {
			t.Errorf("%s takes %v of every %v", word, cost, period)
		}
	}
}

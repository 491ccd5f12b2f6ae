package zkport_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// TestCommands: operators' tools read the fields that ZooKeeper's AdminServer has.
func TestCommands(t *testing.T) {
	s := newFixture(t, zkport.Config{Words: []string{"srvr"}, Data: t.TempDir(), Settings: "clientPort=2181\ndataDir=/d\n"})
	c, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	c.write(call(3, tree.GetData))
	c.answer(tree.GetData)
	server := httptest.NewServer(s.port.Commands(func(*http.Request) bool { return true }))
	defer server.Close()
	ask := func(name string) (int, string) {
		answer, err := http.Get(server.URL + "/commands/" + name)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	for name, want := range map[string]string{
		"ruok":          `{"command":"ruok","error":null}`,
		"isro":          `{"command":"is_read_only","error":null,"read_only":false}`,
		"leader":        `{"command":"leader","error":null,"is_leader":true,"leader_id":1}`,
		"zabstate":      `{"command":"zabstate","error":null,"voting":true,"zabstate":"broadcast"}`,
		"":              `(?s).*<a href="/commands/ruok">.*`,
		"monitor":       `{.*"packets_received":2,.*"server_state":"leader",.*"znode_count":6}`,
		"server_stats":  `{.*"node_count":6,.*"packets_received":2,.*}`,
		"stat":          `{"command":"stats","connections":\[{.*"session_id":7,"session_timeout":5000}\],.*"node_count":6,.*}`,
		"conf":          `{"client_port":2181,"command":"configuration","data_dir":"/d","error":null}`,
		"envi":          `{.*"zookeeper.version":"3.9.6.*}`,
		"dump":          `{.*"session_id_to_ephemeral_paths":{"7":\["/a","/b"\]}}`,
		"wchc":          `{.*"session_id_to_watched_paths":{"7":\["/a","/b"\],"8":\["/a"\]}}`,
		"wchp":          `{.*"path_to_session_ids":{"/a":\[7,8\],"/b":\[7\]}}`,
		"dirs":          `{"command":"dirs","datadir_size":0,.*}`,
		"watch_summary": `{.*"num_connections":2,"num_paths":2,"num_total_watches":3}`,
	} {
		if code, got := ask(name); code != http.StatusOK || !regexp.MustCompile(`\A`+want+`\n\z`).MatchString(got) {
			t.Errorf("%s is answered with %d %s, want %s", name, code, got, want)
		}
	}
	anonymous := httptest.NewRecorder()
	s.port.Commands(func(*http.Request) bool { return false }).ServeHTTP(anonymous, httptest.NewRequest("GET", "/commands/stat", nil))
	if got := anonymous.Body.String(); !strings.Contains(got, `"connections":[]`) || !strings.Contains(got, "node_count") {
		t.Errorf("without a login, stats answers %s", got)
	}
	if code, got := ask("nothing"); code != http.StatusNotFound {
		t.Errorf("%d %s", code, got)
	}
	figures := s.samples()
	if figures["readlatency_count"] != 1 || figures["updatelatency_count"] != 0 {
		t.Errorf("%v", figures)
	}
	s.driver.Close()
	if code, got := ask("monitor"); code != http.StatusServiceUnavailable {
		t.Errorf("a server that is stopped answers %d %s", code, got)
	}
}

func TestUnauthenticatedClientsRunOneCommandOfAKindAtATime(t *testing.T) {
	var running, overlaps atomic.Int64
	read := func() uint64 {
		if running.Add(1) > 1 {
			overlaps.Add(1)
		}
		for range 100 {
			runtime.Gosched()
		}
		running.Add(-1)
		return 0
	}
	s := newFixture(t, zkport.Config{DigestMismatches: read})
	handler := s.port.Commands(func(*http.Request) bool { return false })
	var callers sync.WaitGroup
	for range 100 {
		callers.Go(func() {
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequest("GET", "/commands/mntr", nil))
			if !strings.Contains(response.Body.String(), "digest_mismatches_count") {
				t.Errorf("the answer is %s", response.Body)
			}
		})
	}
	callers.Wait()
	if overlaps.Load() > 0 {
		t.Errorf("%d readings of the metrics overlap another", overlaps.Load())
	}
}

// command executes a command for an authorized user.
func (s *fixture) command(name string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	s.port.Commands(func(*http.Request) bool { return true }).ServeHTTP(response, httptest.NewRequest("GET", "/commands/"+name, nil))
	return response
}

func TestOnlyHarmlessCommandsArePublic(t *testing.T) {
	for name := range strings.FieldsSeq("ruok isro lead mntr monitor srvr stat conf dirs wchs") {
		wantEqual(t, name, zkport.IsPublicCommand("/commands/"+name), true)
		wantEqual(t, name+" without the prefix", zkport.IsPublicCommand(name), false)
	}
	for name := range strings.FieldsSeq("cons crst srst envi dump wchc wchp watches ruok/x") {
		wantEqual(t, name, zkport.IsPublicCommand("/commands/"+name), false)
	}
}

// samples returns the values that Prometheus would scrape.
func (s *fixture) samples() map[string]float64 {
	all := map[string]float64{}
	for _, m := range s.port.Metrics() {
		for _, sample := range m.PrometheusSamples() {
			all[sample.Series("")] = sample.Value
		}
	}
	return all
}

func TestDroppedRequestsAreCounted(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(call(1, tree.SetData), list(2), list(3)) // The listings wait for the write.
		c.conn.Close()
		advance(time.Second)
		wantEqual(t, "dropped requests", s.samples()["stale_requests_dropped"], 2)
	})
}

func TestGauges(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{PerAddress: 1}}, func(t *testing.T, s *fixture) {
		s.node.status = service.Status{Role: "leader", Members: 5, Followers: 4, Observers: 2, Ephemerals: 7, Sessions: 8, Watches: 9, DataBytes: 10}
		c := s.unbuffered(time.Hour)
		for i, op := range []tree.Op{tree.Delete, tree.Exists, tree.Reconfigure, service.Ping} {
			c.send(call(1, tree.SetData), call(2, op))
			advance([]time.Duration{20, 10, 40, 30}[i] * time.Millisecond)
			s.finishWrites()
			c.read()
			c.read()
		}
		c.send(call(1, tree.SetData), list(2))
		c.send(list(3))
		s.port.Dial() // The limit refuses it.
		got := s.samples()
		for name, want := range map[string]float64{
			"min_latency": 10, "avg_latency": 25, "max_latency": 40, "packets_received": 12, "packets_sent": 9, "uptime": 100,
			"readlatency_count": 1, "readlatency_sum": 10, "updatelatency_count": 6, "updatelatency_sum": 160,
			"num_alive_connections": 1, "outstanding_requests": 3, "request_throttle_wait_count": 1, "connection_rejected": 1,
			"connection_request_count": 1, `readlatency{quantile="0.99"}`: 10,
			"quorum_size": 5, "learners": 6, "synced_followers": 4, "synced_observers": 2,
			"ephemerals_count": 7, "global_sessions": 8, "watch_count": 9, "approximate_data_size": 10,
		} {
			wantEqual(t, name, got[name], want)
		}
		for i, reset := range []string{"crst", "srst"} {
			s.command(reset)
			wantEqual(t, "zeros after "+reset, strings.Count(s.command("stat").Body.String(), `"packets_sent":0`), i+1)
		}
	})
}

func TestPublicCommandsListNothing(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}, Limits: zkport.Limits{PerAddress: -1}})
	handler := s.port.Commands(func(*http.Request) bool { return false })
	allocations := func(name string) float64 {
		return testing.AllocsPerRun(5, func() { handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/commands/"+name, nil)) })
	}
	s.awaitService()
	before := map[string]float64{"wchs": allocations("wchs"), "stat": allocations("stat")}
	const clients = 100
	for range clients {
		c := s.pipe()
		c.write(connectRequest())
		watches := service.WatchRequest{Exist: []string{"/a"}}
		go c.conn.Write(jute.AppendRequest(nil, &service.Request{Operation: tree.Operation{Op: service.SetWatches}, WatchRequest: watches}))
		jute.ReadPacket(c.in, 1000)
		c.answer(service.SetWatches)
	}
	for name, base := range before {
		if got := allocations(name); got >= base+clients {
			t.Errorf("%d clients raise the allocations of %s from %v to %v", clients, name, base, got)
		}
	}
}

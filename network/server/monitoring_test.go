package server

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/zookeeper/tree"
)

const metricsPort = 7000

// word returns the response to a four-letter word.
func (s *testServer) word(word string) string {
	conn := s.connect(clientPort)
	io.WriteString(conn, word)
	answer, _ := io.ReadAll(conn)
	return string(answer)
}

// monitored returns the value of a key of mntr, which must exist.
func (s *testServer) monitored(key string) float64 {
	s.Helper()
	_, rest, _ := strings.Cut(s.word("mntr"), "\nzk_"+key+"\t")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		s.Fatalf("mntr lacks %s", key)
	}
	return value
}

// scrape returns the body of the response to a GET request at the metrics port.
func (s *testServer) scrape(path string) string {
	conn := s.connect(metricsPort)
	defer conn.Close()
	io.WriteString(conn, "GET "+path+" HTTP/1.0\r\n\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	s.must(err)
	body, err := io.ReadAll(response.Body)
	s.must(errors.Join(err, response.Body.Close()))
	return string(body)
}

// startPair starts an ensemble of two servers, with or without a port for metrics.
func (c *testCluster) startPair(withMetricsPort bool) (leader, follower *testServer) {
	leader, follower = c.add(1, "zookeeper", "zookeeper: {words: [mntr]}", 2), c.add(2, "zookeeper", "zookeeper: {words: [mntr]}", 1)
	for _, s := range []*testServer{leader, follower} {
		if withMetricsPort {
			s.edit("listen: {", `listen: {metrics: "`+s.address(metricsPort)+`", `)
			s.edit("words: [mntr]", "words: [mntr], unified: true, "+c.writeTLSFiles(1)) // An alert reads the certificate's expiry.
			s.edit("DIR", c.dir)
		}
		s.start()
	}
	if strings.Contains(follower.word("mntr"), "zk_server_state\tleader") {
		return follower, leader
	}
	return leader, follower
}

func TestMntrMeasuresTheEnsemble(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		leader, follower := c.startPair(false)
		c.wantText(leader.word("mntr"), "zk_peer_state\tleading - broadcast\n", "zk_pending_syncs\t0\n", "zk_diff_count\t1\n", "zk_cnt_election_time\t1\n")
		c.wantText(follower.word("mntr"), "zk_peer_state\tfollowing - broadcast\n", "zk_cnt_follower_sync_time\t1\n", "zk_looking_count\t1\n")
		follower.want("GET /commands/monitor", `"peer_state":"following - broadcast"`, `"commit_count":0`)
		conn := follower.wantSession(true)
		commits, uptime, fsyncTime := leader.monitored("commit_count"), leader.monitored("leader_uptime"), leader.monitored("sum_fsynctime")
		setData(conn)
		synctest.Wait()
		leader.onSync(func(string) error { leader.sync.Store(nil); virtualtime.Sleep(80 * time.Millisecond); return nil })
		go roundTrip(conn, 2, uint32(tree.Sync), 4, '/'<<24|'a'<<16|'b'<<8|'c')
		virtualtime.Sleep(40 * time.Millisecond)
		c.wantText(leader.word("mntr"), "zk_pending_syncs\t1\n", "zk_last_proposal_size\t36\n")
		virtualtime.Sleep(60 * time.Millisecond)
		got := [...]float64{
			leader.monitored("commit_count") - commits, leader.monitored("leader_uptime") - uptime, leader.monitored("sum_fsynctime") - fsyncTime,
			leader.monitored("pending_syncs"), follower.monitored("max_pending_session_queue_size"), follower.monitored("max_updatelatency"),
		}
		if want := [...]float64{1, 100, 80, 0, 1, 80}; got != want {
			c.Errorf("got %v, want %v", got, want)
		}
		c.must(leader.stop())
		virtualtime.Sleep(time.Minute)
		if page := follower.call("GET /metrics", ""); strings.Contains(page, "znode_count") || !strings.Contains(page, "looking_count") {
			c.Errorf("a server without a leader must report its elections, but no tree:\n%s", page)
		}
	})
}

func TestSilentClientsAreCounted(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "zookeeper: {words: [mntr], unified: true, "+c.writeTLSFiles(1)+"}").start()
		const startOfHandshake = "\x16\x03\x01\x00"
		silent, failing := s.connect(clientPort), s.connect(clientPort)
		io.WriteString(silent, startOfHandshake)
		io.WriteString(failing, startOfHandshake)
		synctest.Wait()
		c.wantText(s.word("mntr"), "zk_outstanding_tls_handshake\t2\n")
		io.WriteString(failing, "\x04\x01\x00\x00\x00") // This completes an empty ClientHello.
		io.ReadAll(failing)
		io.ReadAll(silent)
		c.wantText(s.word("mntr"), "zk_outstanding_tls_handshake\t0\n", "zk_unsuccessful_handshake\t1\n", "zk_sessionless_connections_expired\t1\n")
	})
}

func TestMetricsPortHasWhatAlertsAndDocumentsName(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		leader, _ := c.startPair(true)
		page := leader.scrape("/metrics")
		c.wantText(page, "\nsynced_followers 1\n", "# TYPE fsynctime summary\n", "# TYPE connection_rejected counter\n", "\nfsynctime{quantile=\"0.5\"} 0\n")
		c.wantText(leader.word("mntr"), "\nzk_fsynctime_sum\t")
		c.wantText(leader.scrape("/backup"), "404")
		if !regexp.MustCompile(`\nquorumlab_disk_used_bytes\{node="\d",folder="data"\} [1-9]`).MatchString(page) {
			c.Error("the data folder has no size")
		}
		checked := 0
		rules, _, _ := strings.Cut(leader.read("deploy/alerts.yaml"), "- name: commit") // See TestCommitMetricsAreThoseOfAlertsAndDocuments.
		for _, rule := range regexp.MustCompile(`expr: (.*)`).FindAllStringSubmatch(rules, -1) {
			operands := regexp.MustCompile(`\{.*?\}|\[.*?\]|(\w+ by|on) \(.*?\)|\w+\(|\b(quorumlab:\w+|up|and|or|process_start_time_seconds)\b`).ReplaceAllString(rule[1], " ")
			for _, name := range regexp.MustCompile(`[a-z]\w+`).FindAllString(operands, -1) {
				if checked++; !strings.Contains(page, "\n"+name+" ") && !strings.Contains(page, "\n"+name+"{") {
					c.Errorf("an alert reads %s, which is not exported", name)
				}
			}
		}
		documented := 0
		for _, row := range regexp.MustCompile(`(?m)^\| (.*) \| (gauge|counter|summary) \|`).FindAllStringSubmatch(leader.read("monitoring.md"), -1) {
			for name := range strings.SplitSeq(strings.ReplaceAll(row[1], "`", ""), ", ") {
				if !strings.HasPrefix(name, "quorumlab_") {
					documented++
				}
				c.wantText(page, "# TYPE "+name+" "+row[2]+"\n")
			}
		}
		if exported := strings.Count(page, " As in ZooKeeper.\n"); checked < 10 || documented != exported {
			c.Errorf("alerts read %d metrics; %d of ZooKeeper's are exported, and %d are documented", checked, exported, documented)
		}
	})
}

func TestCommitMetricsAreThoseOfAlertsAndDocuments(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "twopc", "").start()
		page := s.call("GET /metrics", "")
		names := regexp.MustCompile(`quorumlab_(in_doubt|heuristic)\w+`)
		_, rules, _ := strings.Cut(s.read("deploy/alerts.yaml"), "- name: commit")
		alerted := regexp.MustCompile(`quorumlab_\w+`).FindAllString(rules, -1)
		for _, name := range append(names.FindAllString(s.read("monitoring.md"), -1), alerted...) {
			c.wantText(page, "\n"+name+`{node="1"} 0`)
		}
		c.wantText(s.read("monitoring.md"), names.FindAllString(page, -1)...)
		if len(alerted) < 2 {
			c.Errorf("the alerts read only %v", alerted)
		}
	})
}

func TestConfShowsTheMembers(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s, other := c.add(1, "zookeeper", "zookeeper: {words: [conf]}", 2), c.add(2, "zookeeper", "", 1)
		s.start()
		other.start()
		c.wantText(s.word("conf"), "secureClientPort=-1\n", "quorumPort=1\nmembership: \nserver.1=127.0.0.1:1:0", "\nserver.2=127.0.0.2:1:0", "\nversion=")
	})
}

func TestConfHasTheUnitsOfTheZooCfg(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		c.must(os.WriteFile(c.dir+"/myid", []byte("1"), 0o600))
		config, err := nodeconfig.Parse("zoo.cfg", []byte("dataDir="+c.dir+"\ntickTime=2000\ninitLimit=7\nserver.1=a:1:2;3\nserver.2=b:1:2"))
		c.must(err)
		c.wantText(describeSettings(config, config.Parameters), "clientPort=3\n", "tickTime=2000\n", "maxSessionTimeout=40000\n", "initLimit=7\n")
	})
}

func TestMisspelledWordIsWarnedOf(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		log, err := os.Create(c.dir + "/log")
		c.must(err)
		c.Cleanup(func() { log.Close() })
		s := c.add(1, "zookeeper", "zookeeper: {words: [rouk]}").start(WithLogOutput(log))
		c.wantText(s.read(log.Name()), "four-letter word does not exist", "word=rouk", "ruok")
	})
}

func TestBackupAgeCountsOnlySavedBackups(t *testing.T) {
	for _, protocol := range []string{"zookeeper", "raft", "twopc"} {
		withCluster(t, func(c *testCluster) {
			const age = `quorumlab_backup_age_seconds{node="1"} `
			s := c.add(1, protocol, "").start()
			header, _, err := adminapi.ReadBackup(strings.NewReader(strings.TrimPrefix(s.call("GET /backup", ""), "200 OK ")), nil)
			c.must(err)
			report := `{"identity": %q, "time": "` + header.Time.Format(time.RFC3339) + `"}`
			c.wantText(s.call("PUT /last-backup", fmt.Sprintf(report, "another")), "409")
			s.want("GET /metrics", age+"+Inf\n")
			c.wantText(s.call("PUT /last-backup", fmt.Sprintf(report, header.Identity)), "200 OK")
			c.must(s.stop())
			s.start().want("GET /metrics", fmt.Sprint(age, time.Since(header.Time.Truncate(time.Second)).Seconds(), "\n"))
		})
	}
}

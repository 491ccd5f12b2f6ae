package server

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// secret is in the names and the data of the znodes that plantSecret protects.
const secret = "TOPSECRET"

// plantSecret creates and watches znodes of which only /private may be found without a login.
func (s *testServer) plantSecret() {
	owner := s.wantSession(true)
	s.ask(owner, digestLogin)
	private := []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "auth"}}}
	s.ask(owner, tree.Operation{Op: tree.Create, Path: "/private", Data: secret, ACL: private})
	s.ask(owner, tree.Operation{Op: tree.Create, Path: "/private/" + secret, Data: secret, ACL: tree.OpenACL()})
	s.ask(owner, tree.Operation{Op: tree.Create, Path: "/private/" + secret + "/lock", Flags: tree.Ephemeral, ACL: tree.OpenACL()})
	s.ask(owner, tree.Operation{Op: tree.Create, Path: "/public", Flags: tree.Ephemeral, ACL: tree.OpenACL()})
	watches := zookeeper.WatchRequest{Persistent: []string{"/public", "/private/" + secret, "/private/absent-" + secret}}
	owner.Write(jute.AppendRequest(nil, &zookeeper.Request{Operation: tree.Operation{Op: zookeeper.SetWatches2}, WatchRequest: watches}))
	readPacket(owner)
}

// adminRoutes returns the routes that are documented, and those that the server lists itself.
func (s *testServer) adminRoutes() []string {
	routes := append([]string{"GET /debug/pprof/heap", "GET /debug/pprof/goroutine?debug=2"}, admin.SnapshotCommands...)
	for _, match := range regexp.MustCompile(`(?m)^//\t(GET|PUT|POST) +(/\S+)`).FindAllStringSubmatch(s.read("adminapi/doc.go"), -1) {
		routes = append(routes, match[1]+" "+match[2])
	}
	for _, match := range regexp.MustCompile(`href="(.*?)"`).FindAllStringSubmatch(s.call("GET /commands/", ""), -1) {
		routes = append(routes, "GET "+match[1])
	}
	if !slices.Contains(routes, "GET /backup") || !slices.Contains(routes, "GET /commands/dump") {
		s.Fatalf("the routes are %q", routes)
	}
	return slices.DeleteFunc(routes, func(route string) bool { return route == "POST /v1/command" })
}

func TestNoPortGivesProtectedDataToACallerWithoutALogin(t *testing.T) {
	for _, test := range []struct{ protocol, host, settings string }{
		{"zookeeper", "127.0.0.1", ""},
		{"zookeeper", "0.0.0.0", ""},
		{"zookeeper-paxos", "127.0.0.1", ""},
		{"zookeeper", "127.0.0.1", "http: {rootACL: true}"},
		{"zookeeper", "127.0.0.1", `http: {login: "ops:x"}`},
	} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, test.protocol, "zookeeper: {words: ['*']}\n"+test.settings)
			s.edit("listen: {", `listen: {metrics: "`+s.address(securePort)+`", `)
			s.edit(s.host, test.host)
			s.host = test.host
			s.start().plantSecret()
			answers := map[string]string{}
			for _, route := range s.adminRoutes() {
				for _, s.login = range []string{noLogin, "owner:", "ann:pw"} {
					answer := s.call(route, "")
					if answers[route+" as "+s.login] = answer; !strings.HasPrefix(route, "GET") && !strings.HasPrefix(answer, "401") {
						c.Errorf("%+v: %s is answered with %.200s", test, route, answer)
					}
				}
				conn := s.connect(securePort)
				io.WriteString(conn, route+" HTTP/1.0\r\n\r\n")
				answer, _ := io.ReadAll(conn)
				answers[route+" at the metrics port"] = string(answer)
			}
			for word := range strings.FieldsSeq("ruok isro srvr stat mntr cons conf envi dirs crst srst dump wchs wchc wchp gtmk hash") {
				conn := s.connect(clientPort)
				io.WriteString(conn, word)
				answer, _ := io.ReadAll(conn)
				answers[word] = string(answer)
			}
			outsider := s.wantSession(true)
			for _, op := range []tree.Op{tree.Exists, tree.GetData, tree.GetACL, tree.GetChildren, tree.GetChildrenStat, tree.CountChildren, tree.GetEphemerals} {
				result, _ := json.Marshal(c.execute(outsider, tree.Operation{Op: op, Path: "/private"}))
				answers["the client port"] += string(result)
			}
			for request, answer := range answers {
				if strings.Contains(answer, secret) {
					c.Errorf("%+v: %s is answered with %.300q", test, request, answer)
				}
			}
			c.wantText(answers["GET /metrics at the metrics port"], "200 OK")
			for _, word := range []string{"dump", "wchc", "wchp"} {
				c.wantText(answers[word], "/public")
			}
		})
	}
}

func TestOwnerOfTheDataFolderHasALogin(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "").start()
		s.plantSecret()
		name := filepath.Join(s.data, adminapi.OwnerFileName)
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			c.Fatalf("%v, %v", info, err)
		}
		s.login = s.ownerLogin()
		s.want("GET /backup", secret)
		s.want("GET /commands/dump", secret)
		c.must(s.stop())
		s.start().want("GET /backup", "401")
	})
}

// A command gives up at a wrong login, but must go on to the other servers.
func TestServerWhoseLoginIsNotWrittenYetSaysThatItIsStarting(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "", 2, 3).launch()
		virtualtime.Sleep(time.Second)
		c.wantText(s.call("GET /backup", ""), "503", adminapi.Stopped)
	})
}

func TestZooKeepersFilesAreClosedToOtherUsers(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		folder := filepath.Join(c.dir, "version-2")
		c.must(errors.Join(os.Mkdir(folder, 0o700), os.Chmod(folder, 0o755), os.Chmod(c.dir, 0o755)))
		c.addZooCfg(secondServer).start()
		if info, err := os.Stat(folder); err != nil || info.Mode().Perm() != 0o700 {
			c.Errorf("%v, %v", info, err)
		}
	})
}

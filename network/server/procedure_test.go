package server

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/zkfolder"
	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// The operator goes away after each command of each procedure, alone or together with the leader. The second
// command decides each of them.
func TestAbandonedProcedureEndsInTheOldOrTheNewState(t *testing.T) {
	root, children := []tree.Znode{{Path: "/a"}}, make([]tree.Znode, 2*tree.GraftZnodesMax)
	for i := range children {
		children[i].Path = fmt.Sprint("/a/", i)
	}
	part := func(number int, znodes []tree.Znode) restore.Part {
		command, _ := adminapi.BackupPart{Znodes: znodes, IsLast: number == 2}.Command(restore.Head{ID: "b"}, number)
		return command
	}
	for procedure, commands := range map[tree.Procedure][]protocols.Command{
		tree.Exporting: {tree.Export{Stage: tree.Preparing, ChecksPaths: true}, tree.Export{Stage: tree.Frozen}},
		tree.Restoring: {part(1, root), part(2, children)},
		tree.Undoing: {
			tree.StageGraft{ID: 1, Root: "/a", Part: 1, Nodes: root, SparesNewer: true},
			tree.StageGraft{ID: 1, Part: 2, Last: true, Nodes: children},
			tree.AdvanceGraft{},
		},
	} {
		for count := 1; count <= len(commands); count++ {
			isExported, znodes := count > 1 && procedure == tree.Exporting, tree.New().Nodes.Count
			if count > 1 && !isExported {
				znodes += len(root) + len(children)
			}
			for _, killsLeader := range []bool{false, true} {
				t.Run(fmt.Sprint(procedure, "/", count, "/", killsLeader), func(t *testing.T) {
					withCluster(t, func(c *testCluster) {
						for _, s := range c.abandon(procedure, commands[:count], killsLeader) {
							status := s.call("GET /v1/status", "")
							c.wantText(status, fmt.Sprintf(`"keys":%d,`, znodes))
							files, _ := filepath.Glob(s.data + "/version-2/snapshot.*")
							if (len(files) > 0) != isExported || strings.Contains(status, "procedure") != isExported {
								c.Errorf("a server has the files %q and the status %s", files, status)
							}
							s.wantSession(!isExported)
						}
					})
				})
			}
		}
	}
}

// abandon starts three servers, submits the commands, and returns the servers once they have had time to react.
func (c *testCluster) abandon(procedure tree.Procedure, commands []protocols.Command, killsLeader bool) []*testServer {
	servers := []*testServer{c.add(1, "zookeeper", "", 2, 3).start(), c.add(2, "zookeeper", "", 1, 3).start(), c.add(3, "zookeeper", "", 1, 2).start()}
	leader := servers[slices.IndexFunc(servers, func(s *testServer) bool { return strings.Contains(s.call("GET /v1/status", ""), `"leading":true`) })]
	for i, command := range commands {
		c.must(leader.server.driver.Request(c.Context(), 0, uint64(i+1), command).Err)
		if i == 0 {
			leader.want("GET /v1/status", fmt.Sprintf(`"procedure":%q`, procedure))
			leader.want("GET /metrics", fmt.Sprintf(`procedure=%q} 1`, procedure))
		}
	}
	if killsLeader {
		leader.server.driver.Close()
		leader.wait()
	}
	virtualtime.Sleep(zookeeper.OperatorTimeout + 5*time.Second)
	if killsLeader {
		leader.start()
	}
	return servers
}

// stageTime is the duration of an fsync in the tests that interrupt a procedure after each.
const stageTime = 50 * time.Millisecond

// interrupt waits until a server shows the procedure, and then for the given number of fsyncs. It then kills the
// leader and the given server.
func (c *testCluster) interrupt(servers []*testServer, procedure tree.Procedure, stage int, other *testServer) (killed []*testServer) {
	shows := func(text string) int {
		return slices.IndexFunc(servers, func(s *testServer) bool { return strings.Contains(s.call("GET /v1/status", ""), text) })
	}
	for start := time.Now(); shows(string(procedure)) < 0; virtualtime.Sleep(stageTime / 2) {
		if time.Since(start) > time.Minute {
			c.Fatalf("no server shows the %s: %v", procedure, servers[0].wait())
		}
	}
	leader := servers[shows(`"leading":true`)]
	virtualtime.Sleep(time.Duration(stage) * stageTime)
	killed = slices.Compact([]*testServer{cmp.Or(other, leader), leader})
	for _, s := range killed {
		s.server.driver.Close()
		s.wait()
	}
	return killed
}

func TestInterruptedTakeoverIsCompleted(t *testing.T) {
	const emptyLog = "ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00"
	data := tree.New()
	data.Zxid = 1<<32 + 1
	for i := range 5 { // They take three parts.
		data.Put(fmt.Sprint("/", i), strings.Repeat("x", 600_000))
	}
	for stage := range 3 {
		withCluster(t, func(c *testCluster) {
			c.syncTime = stageTime
			var servers []*testServer
			for id := 1; id <= 3; id++ {
				s := c.add(id, "zookeeper", "", 1, 2, 3)
				c.must(os.Mkdir(s.data, 0o700))
				fresh, err := zkfolder.WriteFresh(s.FS(), s.data, data)
				c.must(err)
				c.must(os.WriteFile(fresh+"/log.100000001", []byte(emptyLog), 0o600))
				c.must(os.Rename(fresh, filepath.Join(s.data, zkfolder.Subfolder)))
				servers = append(servers, s.launch())
			}
			for _, s := range c.interrupt(servers, tree.TakingOver, stage, servers[0]) { // The first loads its copy.
				s.start()
			}
			for _, s := range servers {
				s.want("GET /v1/status", fmt.Sprintf(`"keys":%d,`, data.Nodes.Count))
				s.wantSession(true)
			}
		})
	}
}

func TestInterruptedChangeOfMembersEndsWithTheOldOrTheNewOnes(t *testing.T) {
	for stage := range 3 {
		withCluster(t, func(c *testCluster) {
			c.syncTime = stageTime
			var servers []*testServer
			for id := 1; id <= 4; id++ {
				servers = append(servers, c.add(id, "zookeeper", "members: [1, 2, 3]", 1, 2, 3, 4).start())
			}
			ctx, killCommand := context.WithTimeout(c.Context(), time.Millisecond)
			defer killCommand()
			servers[0].server.driver.Request(ctx, 7, 1, protocols.Reconfigure{Members: []protocols.NodeID{1, 2, 3, 4}})
			leader := c.interrupt(servers, tree.ChangingMembers, stage, nil)[0]
			virtualtime.Sleep(10 * time.Second)
			leader.start()
			members := regexp.MustCompile(`"members":\[1,2,3(,4)?\]`).FindString(leader.call("GET /v1/status", ""))
			for _, s := range servers {
				if status := s.call("GET /v1/status", ""); members == "" || !strings.Contains(status, members) || strings.Contains(status, "procedure") {
					c.Errorf("the former leader has %s, and another server %s", members, status)
				}
				s.wantSession(true)
			}
		})
	}
}

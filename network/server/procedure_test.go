package server

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols"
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
	for procedure, commands := range map[tree.Procedure][]protocols.Command{
		tree.Exporting: {tree.Export{Stage: tree.Preparing}, tree.Export{Stage: tree.Frozen}},
		tree.Restoring: {tree.Load{Backup: "b", Part: 1, Nodes: root}, tree.Restore{Load: tree.Load{Backup: "b", Part: 2, Last: true, Nodes: children}}},
		tree.Undoing: {
			tree.StageGraft{ID: 1, Root: "/a", Part: 1, Nodes: root},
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

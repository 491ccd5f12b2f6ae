package clustercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A node that lost its disk gets a state of more than the 64 MiB that may wait for a
// peer. It takes a while: .ci/run has it in its check memory.
func TestLargeStateReachesANodeWithoutADisk(t *testing.T) {
	if os.Getenv("QUORUMLAB_LARGE") == "" {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	for protocol, sets := range map[string][]string{
		"zab":   {"--set", "snapCount=200", "--set", "commitLogCount=5"},
		"paxos": {"--set", "snapshot=200", "--set", "retain=5"},
	} {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, append(sets, "--protocol", protocol)...)
			const keys, bytes = 800, 100_000
			c.mustRun("cluster", "crash", "1")
			value := strings.Repeat("x", bytes)
			for i := range keys + 40 {
				c.put(fmt.Sprint("k", i%keys), value)
			}
			if err := os.RemoveAll(filepath.Join(c.dir, "n1", "data")); err != nil {
				t.Fatal(err)
			}
			c.mustRun("cluster", "restart", "1")
			for limit := time.Now().Add(2 * time.Minute); ; {
				if node := c.status().Nodes[0]; node.Report != nil && node.Report.Revision >= keys {
					return
				}
				if time.Now().After(limit) {
					t.Fatalf("it does not come: %+v", c.status())
				}
			}
		})
	}
}

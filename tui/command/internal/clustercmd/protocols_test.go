package clustercmd

import (
	"strings"
	"testing"

	"quorumlab/checker/effort"
)

// The protocols that the other tests leave out are served, too, and keep their data over a restart.
func TestEveryProtocolIsServed(t *testing.T) {
	t.Parallel()
	names := []string{"twopc", "quorumstore", "primarybackup", "threepc", "paxoscommit", "zookeeper-paxos", "zookeeper-primarybackup"}
	for _, name := range names[:effort.Of(1, 1, len(names))] {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, "--protocol", name)
			for _, key := range []string{"a", "b", "c"} {
				c.mustRun("kv", "put", key, "of "+key)
			}
			c.mustRun("cluster", "down")
			c.mustRun("cluster", "up", "--dir", c.dir)
			if got := c.mustRun("kv", "get", "b"); got != "of b" {
				t.Errorf("b is %q", got)
			}
			if code, _, errText := c.run("cluster", "remove", "3"); name == "twopc" && (code == 0 || !strings.Contains(errText, "has no membership changes")) {
				t.Errorf("cluster remove: code %d, %s", code, errText)
			}
		})
	}
}

package clustercmd

import (
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

func TestWhateverWouldStartAboveTheQuotaSaysSo(t *testing.T) {
	t.Parallel()
	const (
		smallQuota = superDigestLine + "quorumlab.parameters.treeQuota=1200000\n"
		needs      = "needs at least 12.3 MiB of memory"
		check      = "quorumlab serve --check --config zoo.cfg"
	)
	s := newZooServer(t, 1)
	admin := "QUORUMLAB_LOGIN=" + superLogin + " admin='--servers " + s.admin + "'"
	restart := func(lines string) {
		s.kill()
		s.start(lines)
		s.await("GET /readyz", "ok\n")
	}
	restart(superDigestLine)
	k, _ := s.connect(zookeeper.ConnectRequest{})
	for _, path := range []string{"/a", "/b"} {
		k.call(tree.Operation{Op: tree.Create, Path: path, Data: strings.Repeat("x", 800_000), ACL: tree.OpenACL()})
	}
	k.call(tree.Operation{Op: tree.CloseSession})
	s.mustSucceed("quorumlab cluster backup saved $admin")

	restart(smallQuota)
	s.awaitLog(needs)
	s.check(admin, []shellCase{
		{check, cli.ExitUsage, needs},
		{"quorumlab cluster status $admin", 0, "133% of the quota of 1.2 MiB, which n1 limits"},
	})

	s.mustSucceed("quorumlab cluster export $admin")
	s.kill()
	s.check(admin, []shellCase{
		{"rm -r quorumlab && mkdir -p log/version-2 && echo dataLogDir=log >>zoo.cfg && " + check, cli.ExitUsage, needs},
		{"quorumlab serve --config zoo.cfg", cli.ExitUsage, needs},
		{"rm -r version-2 log && " + check, 0, "tree quota"},
	})

	for lines, want := range map[string]string{smallQuota: needs, superDigestLine + "jute.maxbuffer=500000\n": "raise jute.maxbuffer"} {
		restart(lines)
		s.check(admin, []shellCase{
			{"quorumlab cluster restore saved $admin", cli.ExitViolated, want},
			{"quorumlab cluster restore saved --subtree / --dry-run $admin", cli.ExitViolated, want},
		})
		s.await("GET /v1/status", `"keys":4,`)
	}
}

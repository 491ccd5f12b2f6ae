package clustercmd

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/network/server/adminapi"
	"quorumlab/tui/command/internal/cli"
)

// backUpKeys takes a backup into the named file, and returns its content.
func (c *testCluster) backUpKeys(name string) map[string]string {
	c.t.Helper()
	c.mustRun("cluster", "backup", name)
	file, err := os.Open(name)
	if err != nil {
		c.t.Fatal(err)
	}
	defer file.Close()
	values := map[string]string{}
	if _, _, err := adminapi.ReadBackup(file, func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		for _, put := range part.Puts {
			values[put.Key] = put.Value
		}
		return nil
	}); err != nil {
		c.t.Fatal(err)
	}
	return values
}

func TestLargeBackupOfACommitProtocol(t *testing.T) {
	t.Parallel()
	for _, protocol := range []string{"twopc", "threepc", "paxoscommit"}[:effort.Of(1, 1, 3)] {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol, "--direct")
			for i := range effort.Of(2, 2, 60) { // The largest message has 16 MiB.
				c.put(fmt.Sprint("large", i), strings.Repeat("v", 1<<20))
			}
			name := filepath.Join(t.TempDir(), "backup")
			values := c.backUpKeys(name)
			if len(values["large1"]) != 1<<20 {
				t.Fatal("the backup lacks a large value")
			}
			checkRestore(t, protocol, name, values)
			if effort.Long() { // The command waits for the node for some seconds.
				c.mustRun("cluster", "kill", "2")
				code, _, errText := c.run("cluster", "backup", "--wait", "1s", name+".2")
				if _, err := os.Stat(name + ".2"); err == nil || code != cli.ExitInconclusive || !strings.Contains(errText, "node 2 does not answer") {
					t.Errorf("without node 2: code %d, %s", code, errText)
				}
			}
		})
	}
}

// checkRestore restores the named backup, which holds values, into a larger cluster.
func checkRestore(t *testing.T, protocol, name string, values map[string]string) {
	c := startCluster(t, "--protocol", protocol, "--direct", "--nodes", "4")
	c.mustRun("cluster", "restore", name)
	if !maps.Equal(c.backUpKeys(name+".restored"), values) {
		t.Error("the restored cluster differs from the backup")
	}
}

func TestCommitBackupPage(t *testing.T) {
	s := newZooServer(t, 1)
	writeBlocks(t, s.dir)
	_, port, _ := strings.Cut(s.clients, ":")
	_, page, _ := strings.Cut(readServerFile(t, commitRunbook), backupHeading)
	page = strings.NewReplacer("db1:4101", "localhost:"+port, "db1:8080", s.admin, "db1", "localhost").Replace(page)
	blocks := regexp.MustCompile("(?s)```shell\n(.*?)```").FindAllStringSubmatch(page, -1)
	for i, name := range []string{"back-up", "restore", "rescue", "configure", "connect"} {
		s.write(name, blocks[i][1])
	}
	s.write("node.yaml", fmt.Sprintf("id: 1\ncluster: bank\nprotocol: twopc\ndata: data\nlisten: {clients: %q, admin: %q}\n", s.clients, s.admin))
	if code, output := s.runShell(`set -ex; host=localhost password=secret admin=` + s.admin + ` at="--servers localhost:` + port + `"
		serve() {
			quorumlab serve --config node.yaml & server=$!
			curl -fsS --retry 20 --retry-delay 1 --retry-all-errors --noproxy '*' "http://$admin/readyz"
		}
		trap 'kill $server' EXIT
		. blocks/secure.1; . blocks/secure.2; . ./configure
		. blocks/secure.1; . ./configure # Neither may do harm when it is repeated.
		serve; . ./connect; . ./back-up
		kill $server; wait $server; mv data copy-of-1
		. ./rescue; mv rescued.jsonl backup.jsonl
		serve; . ./restore
		quorumlab kv get greeting $at --cacert ca.pem | grep hello
		quorumlab kv put a 1 $at 2>&1 | grep 'requires TLS'
		quorumlab kv put a 1 $at --cacert ca.pem --login ops:wrong 2>&1 | grep 'rejected the login'
		QUORUMLAB_LOGIN= quorumlab bench kv $at --cacert ca.pem 2>&1 | grep 'requires a login'`); code != 0 {
		t.Error(output)
	}
}

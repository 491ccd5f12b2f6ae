package clustercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// A log that an earlier build has written and set aside is salvaged, and the backup has every write.
func TestSalvageOfKeptDataFolders(t *testing.T) {
	t.Parallel()
	for _, protocol := range keptProtocols {
		t.Run(protocol, func(t *testing.T) {
			c := &testCluster{t: t, dir: t.TempDir(), cache: t.TempDir()}
			data, config, backup := filepath.Join(c.dir, "data"), filepath.Join(c.dir, "node.yaml"), filepath.Join(c.dir, "backup")
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			must(os.CopyFS(data, os.DirFS(filepath.Join(keptData, protocol, "n1"))))
			files, err := filepath.Glob(filepath.Join(data, "*-0*"))
			must(err)
			for _, name := range files {
				must(os.Rename(name, name+".damaged"))
			}
			must(os.WriteFile(config, fmt.Appendf(nil, salvageConfig, protocol, data), 0o600))

			c.mustRun("cluster", "salvage", backup, "--config", config)
			text, err := os.ReadFile(backup)
			must(err)
			for i := 1; i <= 7; i++ {
				if !strings.Contains(string(text), fmt.Sprint("value", i)) {
					t.Errorf("the backup lacks value%d:\n%s", i, text)
				}
			}
			if code, _, errText := c.run("cluster", "salvage", backup, "--config", config); code != cli.ExitUsage {
				t.Errorf("an existing file is not refused: code %d, %s", code, errText)
			}

			snapshots, err := filepath.Glob(filepath.Join(data, "snapshot-*"))
			must(err)
			must(os.Link(snapshots[0], filepath.Join(data, "snapshot-00000000ffffffff")))
			c.mustRun("cluster", "salvage", backup+"-beside-a-snapshot-that-adds-nothing", "--config", config)

			must(os.Remove(filepath.Join(data, "sync-marker")))
			if code, _, errText := c.run("cluster", "salvage", backup+"-without-marker", "--config", config); code != cli.ExitInconclusive {
				t.Errorf("the unknown end of the log is not reported: code %d, %s", code, errText)
			}

			logs, err := filepath.Glob(filepath.Join(data, "log-*"))
			must(err)
			for _, name := range logs {
				must(os.Remove(name))
			}
			code, _, errText := c.run("cluster", "salvage", backup+"-without-log", "--config", config)
			if text, _ := os.ReadFile(backup + "-without-log"); code != cli.ExitInconclusive || !strings.Contains(string(text), "value1") || !strings.Contains(string(text), `"damaged":true`) {
				t.Errorf("the snapshot is not salvaged: code %d, %s\n%s", code, errText, text)
			}
		})
	}
}

const salvageConfig = `cluster: local
id: 1
protocol: %s
data: %s
listen: {peers: "127.0.0.1:1", clients: "127.0.0.1:4"}
peers: {2: "127.0.0.1:2", 3: "127.0.0.1:3"}
`

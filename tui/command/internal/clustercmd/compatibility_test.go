package clustercmd

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"quorumlab/checker/nodetrace"
	"quorumlab/network"
	"quorumlab/protocols/catalog"
	"quorumlab/sim/trace"
)

// keptData holds what builds before the first release wrote. Every later build must read it, so
// these files are never regenerated; a new version of a format adds a folder beside this one.
//
// For each protocol, three nodes ran `kv put keyN valueN` for N from 1 to 7, with a snapshot after
// every few writes. simulated.jsonl.gz is the trace of `run cap-partition`.
const keptData = "testdata/format-7"

var keptProtocols = []string{"zookeeper", "paxos", "raft"}

func readGzip(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	reader, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(reader)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestClusterStartsOnKeptDataFolders(t *testing.T) {
	t.Parallel()
	for _, protocol := range keptProtocols {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, "--protocol", protocol)
			c.restartOn(keptFolders(t, filepath.Join(keptData, protocol)))
			for i := 1; i <= 7; i++ {
				if got, want := strings.TrimSpace(c.mustRun("kv", "get", fmt.Sprint("key", i))), fmt.Sprint("value", i); got != want {
					t.Errorf("key%d is %q, want %q", i, got, want)
				}
			}
			c.mustRun("kv", "put", "key8", "value8")
		})
	}
}

func TestCheckRefusesAnUpgradeWhileAnEarlierServerRuns(t *testing.T) {
	t.Parallel()
	c := &testCluster{t: t, dir: t.TempDir(), cache: t.TempDir()}
	earlier, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer earlier.Close()
	go func() {
		if conn, err := earlier.Accept(); err == nil {
			defer conn.Close()
			network.ReadFrame(conn, nil, 1000)
			conn.Write(network.AppendFrame(nil, []byte("QLAB\x03\x01\x00identity"))) // It refuses the version.
		}
	}()
	data, config := filepath.Join(c.dir, "data"), filepath.Join(c.dir, "node.yaml")
	text := fmt.Appendf(nil, "id: 1\ncluster: local\nprotocol: raft\ndata: %s\nlisten: {peers: 127.0.0.1:1, clients: 127.0.0.1:2}\npeers: {2: %s}\n", data, earlier.Addr())
	if err := errors.Join(os.CopyFS(data, os.DirFS(filepath.Join(keptData, "raft", "n1"))), os.WriteFile(config, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	before := readFiles(t, data)
	if code, _, errText := c.run("serve", "--config", config, "--check"); code != 1 || !strings.Contains(errText, "stop all servers") {
		t.Errorf("beside an earlier server: code %d, %s", code, errText)
	}
	earlier.Close()
	if report := c.mustRun("serve", "--config", config, "--check"); !strings.Contains(report, "from format 7") {
		t.Errorf("after all have stopped, the report is\n%s", report)
	}
	if !maps.Equal(readFiles(t, data), before) {
		t.Error("the check has changed a file")
	}
}

// The trace of a real node holds the bytes of every message that the node received, so this test
// also covers the wire format. It does not replay the steps, because a protocol may be improved.
func TestKeptTracesOfRealNodesAreRead(t *testing.T) {
	t.Parallel()
	codec, err := nodetrace.NewCodec(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	for _, protocol := range keptProtocols {
		data := readGzip(t, filepath.Join(keptData, protocol, "traces.jsonl.gz"))
		reader := trace.NewReader(bytes.NewReader(data))
		err := reader.Sections(func(header trace.Header) error {
			if _, err := nodetrace.NewNode(catalog.All(), header.Live(), ""); err != nil {
				return err
			}
			return reader.Skip()
		})
		if err != nil {
			t.Fatalf("%s: %v", protocol, err)
		}
		events := 0
		for line := range bytes.Lines(data) {
			var step struct{ Bytes []byte }
			if err := json.Unmarshal(line, &step); err != nil {
				t.Fatal(err)
			}
			if step.Bytes == nil {
				continue
			}
			events++
			if _, err := codec.DecodeCompatible(step.Bytes); err != nil {
				t.Fatalf("%s: %v in\n%s", protocol, err, line)
			}
		}
		if events < 100 {
			t.Errorf("%s: the traces hold only %d events", protocol, events)
		}
	}
}

func TestKeptSimulatedTraceReplays(t *testing.T) {
	t.Parallel()
	c := &testCluster{t: t, dir: t.TempDir(), cache: t.TempDir()}
	name := filepath.Join(c.dir, "simulated.jsonl")
	if err := os.WriteFile(name, readGzip(t, filepath.Join(keptData, "simulated.jsonl.gz")), 0o600); err != nil {
		t.Fatal(err)
	}
	c.mustRun("replay", name)
}

// A build that lacked an invariant wrote no verdict for it. Its traces must still replay.
func TestTraceFromBeforeAnInvariantReplays(t *testing.T) {
	t.Parallel()
	c := &testCluster{t: t, dir: t.TempDir(), cache: t.TempDir()}
	kept := readGzip(t, filepath.Join(keptData, "simulated.jsonl.gz"))
	older := regexp.MustCompile(`(?m)^\{"verdict":.*"property":"zab-integrity".*\n`).ReplaceAll(kept, nil)
	if len(older) == len(kept) {
		t.Fatal("the kept trace has no verdict to remove")
	}
	name := filepath.Join(c.dir, "older.jsonl")
	if err := os.WriteFile(name, older, 0o600); err != nil {
		t.Fatal(err)
	}
	c.mustRun("replay", name)
}

//go:build unix

package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/tui/command/internal/cli"
)

// TestServeKeepsDescriptors: connections at all ports together cannot use up a node's file
// descriptors, and the node still answers health checks.
func TestServeKeepsDescriptors(t *testing.T) {
	t.Parallel()
	const openFiles = 160
	clients, admin := unusedAddress(t), unusedAddress(t)
	config := filepath.Join(t.TempDir(), "node.yaml")
	text := fmt.Sprintf("id: 1\ncluster: a\nprotocol: zookeeper\ndata: %s\nlisten: {clients: %q, admin: %q}\nzookeeper: {perAddress: -1, words: [ruok]}\n",
		t.TempDir(), clients, admin)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	node := exec.CommandContext(ctx, "sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$0" serve --config "$1"`, openFiles), cli.ProgramName, config)
	stderr, err := node.StderrPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer node.Wait()
	defer cancel()
	for lines := bufio.NewScanner(stderr); !strings.Contains(lines.Text(), "msg=serving"); {
		if last := lines.Text(); !lines.Scan() {
			t.Fatalf("the node has not started: %s", last)
		}
	}
	go io.Copy(io.Discard, stderr)
	for address, probe := range map[string][2]string{clients: {"ruok", "imok"}, admin: {"GET /healthz HTTP/1.0\r\nHost: localhost\r\n\r\n", "200 OK"}} {
		var conn net.Conn
		for range 2 * openFiles {
			if conn, err = net.Dial("tcp", address); err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		conn.SetDeadline(time.Now().Add(4 * time.Second)) // Silent connections time out only after 5 s.
		io.WriteString(conn, probe[0])
		if got, err := io.ReadAll(conn); !strings.Contains(string(got), probe[1]) {
			t.Errorf("%s answers %q with %q, %v", address, probe[0], got, err)
		}
	}
	if open, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", node.Process.Pid)); len(open) > openFiles-32 {
		t.Errorf("the node has %d of %d descriptors open", len(open), openFiles)
	}
}

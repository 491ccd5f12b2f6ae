package clustercmd

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startLoggingNode starts a one-node cluster. It returns the process, the URL of its admin address, and
// a function that reads its standard error up to the next line with a text, or to its end if the text is "".
func startLoggingNode(t *testing.T) (node *exec.Cmd, admin string, awaitLine func(text string)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	node, admin, _ = startSupervisedNode(ctx, t, writer)
	writer.Close()
	lines := bufio.NewScanner(reader)
	awaitLine = func(text string) {
		t.Helper()
		for lines.Scan() {
			if text != "" && strings.Contains(lines.Text(), text) {
				return
			}
		}
		if text != "" {
			t.Fatalf("the node has ended without a line with %q", text)
		}
	}
	awaitLine("msg=serving")
	return node, admin, awaitLine
}

// systemd does not restart a server that exits with code 2, which is also Go's own code for a crash.
func TestOnlyAWrongConfigurationExitsWithCode2(t *testing.T) {
	t.Parallel()
	node, _, awaitLine := startLoggingNode(t)
	node.Process.Signal(syscall.SIGQUIT)
	awaitLine("tcp.(*Driver).loop")
	node.Process.Signal(syscall.SIGHUP)
	awaitLine("reloading the configuration")

	node.Process.Signal(syscall.SIGSEGV) // This is as fatal as a panic or a lack of memory, but takes 10 s.
	awaitLine("SIGSEGV")
	awaitLine("")
	node.Wait()
	if status := node.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGABRT {
		t.Errorf("after a fatal error, the node has ended with %v", node.ProcessState)
	}
}

func TestServerDoesNotInheritTheSimulatorsMemoryLimit(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	_, admin, _ := startLoggingNode(t)
	response, err := http.Get(admin + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, _ := io.ReadAll(response.Body)
	// The server's own limit follows the machine.
	_, rest, _ := strings.Cut(string(metrics), "\ngo_memlimit_bytes ")
	if limit, _, _ := strings.Cut(rest, "\n"); limit == "" || limit == "2147483648" {
		t.Errorf("the limit is %q", limit)
	}
}

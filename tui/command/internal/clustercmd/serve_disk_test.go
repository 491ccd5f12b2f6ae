package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// A node whose fsync hangs is not ready, says why wherever an operator looks, and still obeys SIGTERM.
func TestHungDiskIsVisibleAndDoesNotBlockShutdown(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var log strings.Builder
	node, admin, faults := startSupervisedNode(ctx, t, &log)
	await := func(path string, status int, text string) {
		t.Helper()
		for body := []byte(nil); ; {
			if response, err := http.Get(admin + path); err == nil {
				body, _ = io.ReadAll(response.Body)
				response.Body.Close()
				if response.StatusCode == status && strings.Contains(string(body), text) {
					return
				}
			}
			if !tcp.Sleep(ctx, 50*time.Millisecond) {
				t.Fatalf("%s never answered %d with %q; last: %s", path, status, text, body)
			}
		}
	}
	await("/readyz", http.StatusOK, "ok")
	json.NewEncoder(faults).Encode(sim.Fault{Kind: sim.HangDisk, On: true})
	go keepWriting(ctx, admin)
	await("/v1/status", http.StatusOK, `"diskStall":"the disk is stalled`)
	await("/readyz", http.StatusServiceUnavailable, "fsync")
	await("/metrics", http.StatusOK, `quorumlab_fsync_stalled{node="1"} 1`)
	await("/healthz", http.StatusOK, "ok")

	node.Process.Signal(syscall.SIGTERM)
	node.Wait()
	if code := node.ProcessState.ExitCode(); code != cli.ExitViolated || !strings.Contains(log.String(), "an fsync is stalled") {
		t.Errorf("exit code %d, log:\n%s", code, log.String())
	}
}

// A supervised node whose disk is full or fails says so with its exit code.
func TestDiskErrorHasItsOwnExitCode(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, fault := range []sim.Fault{{Kind: sim.FillDisk, On: true}, {Kind: sim.FailFsync}} {
		var log strings.Builder
		node, admin, faults := startSupervisedNode(ctx, t, &log)
		json.NewEncoder(faults).Encode(fault)
		go keepWriting(ctx, admin)
		node.Wait()
		if code := node.ProcessState.ExitCode(); code != supervisor.ExitDiskError {
			t.Errorf("%v: exit code %d, log:\n%s", fault.Kind, code, log.String())
		}
	}
}

// A supervised node that is to crash at its next fsync kills itself.
func TestCrashAtFsyncKillsTheNode(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var log strings.Builder
	node, admin, faults := startSupervisedNode(ctx, t, &log)
	json.NewEncoder(faults).Encode(sim.Fault{Kind: sim.CrashAtSync, Count: 1})
	go keepWriting(ctx, admin)
	node.Wait()
	if ctx.Err() != nil || node.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Errorf("%v, %v, log:\n%s", node.ProcessState, ctx.Err(), log.String())
	}
}

// startSupervisedNode starts a one-node cluster in a process that ends with ctx. It returns the
// process, the URL of its admin address, and the pipe from which the node reads faults as JSON.
func startSupervisedNode(ctx context.Context, t *testing.T, log io.Writer) (node *exec.Cmd, admin string, faults io.Writer) {
	t.Helper()
	dir, address := t.TempDir(), unusedAddress(t)
	admin, config := "http://"+address, filepath.Join(dir, "node.yaml")
	text := fmt.Sprintf("{id: 1, cluster: test, protocol: zab, parameters: {syncLimit: 10}, data: %q, listen: {clients: '127.0.0.1:0', admin: '%s'}}",
		filepath.Join(dir, "data"), address)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	node = exec.CommandContext(ctx, cli.ProgramName, "serve", "--follow-stdin", "--config", config)
	node.Stderr = log
	faults, err := node.StdinPipe()
	if err := errors.Join(err, node.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // The node must not write to its folder while that is being removed.
		node.Process.Kill()
		node.Wait()
	})
	return node, admin, faults
}

// keepWriting makes the node at the given admin URL write to its disk regularly, until ctx ends.
func keepWriting(ctx context.Context, admin string) {
	for tcp.Sleep(ctx, 100*time.Millisecond) { // A mark is a write.
		if response, err := http.Post(admin+"/mark", "", nil); err == nil {
			response.Body.Close()
		}
	}
}

package tcp_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// A command is refused if those in flight have too many bytes, but a single command may have any
// size. An answer frees a command's bytes. A caller that gives up does not, because the node still
// holds the command.
func TestBytesOfRequests(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, func(c *tcp.Config) { c.Limits.MaxRequestBytes = 1000 })
	driver := l.drivers[1]
	release := l.nodes[1].hold()
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	ask := func(ctx context.Context, bytes int) error {
		return driver.Request(ctx, 1, uint64(bytes), sizedCommand(bytes)).Err
	}
	alone := make(chan error)
	go func() { alone <- ask(t.Context(), 5000) }()
	l.waitUntil("one alone", func() bool { return driver.Stats().RequestBytes == 5000 })
	if err := ask(impatient, 1); !errors.Is(err, tcp.ErrBusy) {
		t.Errorf("one on top: %v", err)
	}
	release()
	if err := <-alone; err != nil || driver.Stats().RequestBytes != 0 {
		t.Fatalf("one alone: %v, and %d bytes count", err, driver.Stats().RequestBytes)
	}
	release = l.nodes[1].hold()
	defer release()
	for _, bytes := range []int{400, 600} {
		if err := ask(impatient, bytes); !errors.Is(err, tcp.ErrUnknown) {
			t.Fatalf("%d bytes more: %v", bytes, err)
		}
	}
	if err := ask(impatient, 1); !errors.Is(err, tcp.ErrBusy) {
		t.Errorf("after others were given up: %v", err)
	}
	if s := driver.Stats(); s.RequestBytes != 1000 || s.Requests != 0 {
		t.Errorf("%d bytes of %d requests count", s.RequestBytes, s.Requests)
	}
}

// The bytes of an abandoned request count only for a while. Otherwise timeouts would add up until
// the node refused all requests.
func TestAbandonedRequestsStopCounting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := newScriptedNode()
		driver := startSingleNode(t, node, &disk{}, nil)
		defer driver.Close()
		release := node.hold()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := driver.Request(ctx, 1, 1, sizedCommand(100)).Err; !errors.Is(err, tcp.ErrUnknown) {
			t.Errorf("the request returned %v, want ErrUnknown", err)
		}
		release()
		virtualtime.Sleep(time.Minute)
		if s := driver.Stats(); s.RequestBytes != 0 || s.Requests != 0 {
			t.Errorf("%d bytes of %d requests still count", s.RequestBytes, s.Requests)
		}
	})
}

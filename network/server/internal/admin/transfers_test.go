package admin_test

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/internal/admin"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/zab"
)

// A snapshot transfer is logged and counted once in each protocol, even if chunks are repeated.
func TestSnapshotTransfers(t *testing.T) {
	for name, carry := range map[string]func(kv.Chunk) protocols.Message{
		"zab":   func(c kv.Chunk) protocols.Message { return zab.SnapPart{Chunk: c} },
		"paxos": func(c kv.Chunk) protocols.Message { return paxos.SnapshotPart{Chunk: c} },
		"raft":  func(c kv.Chunk) protocols.Message { return raft.InstallSnapshot{Chunk: c} },
	} {
		var log strings.Builder
		d := admin.New(admin.Config{ID: 1, Log: slog.New(slog.NewTextHandler(&log, nil))})
		chunk := func(position uint32) protocols.Message { // 100 canonical bytes
			return carry(kv.Chunk{Series: 9, Position: position, Total: 3, Part: strings.Repeat("x", 98)})
		}
		for second, position := range []uint32{1, 1, 2, 2, 3, 3} {
			d.Observe(tcp.Step{At: time.Unix(int64(second), 0), Effects: protocols.Effects{protocols.Send{To: 2, Message: chunk(position)}}})
		}
		d.Observe(tcp.Step{Event: protocols.Received{From: 3, Message: chunk(1)}})
		d.Observe(tcp.Step{Event: protocols.Disconnected{Peer: 3}})
		d.Observe(tcp.Step{Event: protocols.Disconnected{Peer: 2}})
		metrics := httptest.NewRecorder()
		d.AdminHandler().ServeHTTP(metrics, httptest.NewRequest("GET", "/metrics", nil))
		for _, want := range []string{
			`started" direction=sent peer=2 chunks=3`, `completed" direction=sent peer=2 bytes=300 duration=4s`,
			`started" direction=received peer=3`, `aborted" direction=received peer=3 bytes=100`,
			`quorumlab_snapshot_transfers_started_total{node="1",direction="sent"} 1`,
			`quorumlab_snapshot_transfers_completed_total{node="1",direction="sent"} 1`,
			`quorumlab_snapshot_transfers_aborted_total{node="1",direction="sent"} 0`,
			`quorumlab_snapshot_transfers_aborted_total{node="1",direction="received"} 1`,
			`quorumlab_snapshot_transfer_bytes_total{node="1",direction="sent"} 300`,
		} {
			if strings.Count(log.String()+metrics.Body.String(), want) != 1 {
				t.Errorf("%s: %q does not appear exactly once; the log is\n%s", name, want, &log)
			}
		}
	}
}

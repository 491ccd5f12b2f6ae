//go:build unix

package procedures

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"time"

	"quorumlab/network/replica"
	"quorumlab/tui/command/internal/cli"
)

// shop is the state machine of the embedded replicas. A command is a set of changes.
type shop struct{ Values map[string]string }

type embeddedReplica = replica.Replica[*shop, map[string]string, bool]

func newShop() *shop { return &shop{map[string]string{}} }

func (s *shop) Apply(changes map[string]string) bool {
	maps.Copy(s.Values, changes)
	maps.DeleteFunc(s.Values, func(_, value string) bool { return value == "" })
	return true
}

func (s *shop) Snapshot() map[string]string { return maps.Clone(s.Values) }

func (s *shop) Restore(values map[string]string) {
	s.Values = map[string]string{}
	maps.Copy(s.Values, values)
}

func startReplica(r *run, id int) *node {
	config := replica.Config{
		Protocol: replica.Protocol(r.protocol), ID: replica.ID(id), Dir: r.dataDir(id), Peers: replica.Peers{}, Log: slog.New(slog.NewTextHandler(&r.nodeLog, nil)),
	}
	for _, peer := range nodeIDs {
		config.Peers[replica.ID(peer)] = peerAddress(id, peer)
	}
	if r.compactsOften {
		config.Parameters = map[string]string{frequentSnapshots[r.protocol]: snapshotInterval}
	}
	opened, err := replica.Open(newShop, config)
	r.must(err)
	r.replicas[id].Store(opened)
	return &node{func() { opened.Close() }, opened.Done(), func(ctx context.Context) (isReady, isLeader bool) {
		status := opened.Status()
		return !status.IsRecovering && opened.Read(ctx, func(*shop) {}) == nil, status.Leader == status.ID
	}}
}

// embedded is the store and the tools of a program that embeds replicas.
type embedded struct{ *run }

func (e embedded) anyReplica() *embeddedReplica { return e.replicas[pick(e.random, nodeIDs...)].Load() }

func (e embedded) write(changes state) outcome {
	ctx, cancel := context.WithTimeout(e.ctx, requestTimeout)
	defer cancel()
	_, err := e.anyReplica().Submit(ctx, changes)
	if errors.Is(err, replica.ErrNotDone) {
		return refused
	} else if err != nil {
		return unknown
	}
	return acknowledged
}

func (e embedded) read() (whole state, err error) {
	ctx, cancel := context.WithTimeout(e.ctx, requestTimeout)
	defer cancel()
	err = e.anyReplica().Read(ctx, func(s *shop) { whole = s.Snapshot() })
	return whole, err
}

// trespass does nothing, because a replica has no port for clients.
func (embedded) trespass() bool { return false }

func (e embedded) report(call string, err error) result {
	e.logf("%s: %v", call, err)
	if errors.Is(err, replica.ErrUnknown) {
		return result{code: cli.ExitInconclusive}
	} else if err != nil {
		return result{code: cli.ExitViolated}
	}
	return result{}
}

// backUp leaves a backup of an empty state alone, as `cluster backup` does.
func (e embedded) backUp(ctx context.Context, file string) result {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var backup bytes.Buffer
	err := e.anyReplica().Backup(ctx, &backup)
	if err == nil && exists(file) && !valuePattern.Match(backup.Bytes()) {
		err = errors.New("the state is empty")
	} else if err == nil {
		err = os.WriteFile(file, backup.Bytes(), 0o600)
	}
	return e.report("Backup", err)
}

func (e embedded) restore(ctx context.Context, file string) result {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return e.report("Restore", e.anyReplica().Restore(ctx, bytes.NewReader(e.readFile(file))))
}

func (e embedded) rescue(file string, folders ...string) result {
	salvaged, err := replica.Salvage(newShop, folders...)
	if err != nil {
		return e.report("Salvage", err)
	}
	var backup bytes.Buffer
	e.must(salvaged.Backup(&backup))
	e.must(os.WriteFile(file, backup.Bytes(), 0o600))
	e.logf("Salvage of %s takes %s; incomplete: %v; damage: %q", folders, salvaged.Dir, salvaged.IsIncomplete, salvaged.Damage)
	if salvaged.IsIncomplete {
		return result{code: cli.ExitInconclusive}
	}
	return result{}
}

// contents restores a backup into a single replica, since nothing else can read it.
func (e embedded) contents(file string) (whole state) {
	single, err := replica.Open(newShop, replica.Config{
		Protocol: replica.Raft, ID: 9, Dir: e.newName("single"), Peers: replica.Peers{9: peerAddress(9, 9)}, Tick: time.Millisecond, Log: slog.New(slog.DiscardHandler),
	})
	e.must(err)
	defer single.Close()
	e.must(single.Restore(e.ctx, bytes.NewReader(e.readFile(file))))
	e.must(single.Read(e.ctx, func(s *shop) { whole = s.Snapshot() }))
	return whole
}

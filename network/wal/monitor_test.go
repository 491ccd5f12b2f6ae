package wal_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// slowFS is the machine's file system with an fsync that takes a chosen time.
type slowFS struct {
	wal.OS
	delay *atomic.Int64
}

func (f slowFS) Create(name string) (wal.File, error) {
	file, err := f.OS.Create(name)
	return slowFile{file, f.delay}, err
}

type slowFile struct {
	wal.File
	delay *atomic.Int64
}

func (f slowFile) Sync() error {
	<-time.After(time.Duration(f.delay.Load()))
	return nil
}

// monitoredStore is a store whose fsync can be delayed. It must be used in a synctest bubble.
type monitoredStore struct {
	*wal.Store
	monitor *wal.Monitor
	delay   atomic.Int64
	// results gets nil for each batch that is durable, or the store's failure.
	results chan error

	mu  sync.Mutex
	log strings.Builder
}

func newMonitoredStore(t *testing.T) *monitoredStore {
	s := &monitoredStore{results: make(chan error, 10)}
	s.monitor = wal.NewMonitor(0, slog.New(slog.NewTextHandler(s, nil)))
	ctx, stop := context.WithCancel(t.Context())
	go s.monitor.Run(ctx)
	s.Store = wal.New(t.TempDir(), wal.Options{Codec: recordCodec(t), FS: slowFS{delay: &s.delay}, Monitor: s.monitor})
	if _, err := s.Recover(func(_ uint64, err error) { s.results <- err }); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close(); stop() })
	return s
}

func (s *monitoredStore) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(line)
}

func (s *monitoredStore) countLogged(text string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Count(s.log.String(), text)
}

func TestStalledFsyncIsReportedWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newMonitoredStore(t)
		s.delay.Store(int64(25 * time.Second))
		s.Persist(protocols.Persist{Mark: 1})
		<-time.After(900 * time.Millisecond)
		if stats := s.monitor.Stats(); stats.Stalled || stats.Outstanding != 900*time.Millisecond || s.countLogged("fsync") != 0 {
			t.Errorf("below the threshold: %+v", stats)
		}
		<-time.After(500 * time.Millisecond)
		if stats := s.monitor.Stats(); !stats.Stalled || s.countLogged("fsync is stalled") != 1 {
			t.Errorf("beyond the threshold: %+v, %d warnings", stats, s.countLogged("fsync is stalled"))
		}
		<-s.results
		if during, after := s.countLogged("fsync is stalled"), s.countLogged("took=25s"); during != 3 || after != 1 {
			t.Errorf("%d warnings during 25 s and %d at the end, want 3 and 1", during, after)
		}
		synctest.Wait() // The lookup of the files has become due meanwhile.
		if stats := s.monitor.Stats(); stats != (wal.DiskStats{SlowCalls: 1}) {
			t.Errorf("afterwards: %+v", stats)
		}
	})
}

func TestSlowFsyncsDoNotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newMonitoredStore(t)
		s.delay.Store(int64(1200 * time.Millisecond))
		for mark := range uint64(50) { // one minute in all
			s.Persist(protocols.Persist{Mark: mark + 1})
			<-s.results
		}
		if lines, slow := s.countLogged("\n"), s.monitor.Stats().SlowCalls; lines < 5 || lines > 12 || slow != 50 {
			t.Errorf("%d lines were logged, and %d of 50 slow fsyncs counted", lines, slow)
		}
	})
}

func TestPersistNeverWaitsForAHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newMonitoredStore(t)
		s.delay.Store(int64(time.Hour))
		s.Persist(protocols.Persist{Mark: 1})
		synctest.Wait()
		start := time.Now()
		for mark := uint64(2); len(s.results) == 0 && mark < 2<<20; mark++ {
			s.Persist(protocols.Persist{Mark: mark})
		}
		if waited := time.Since(start); waited != 0 {
			t.Errorf("Persist waited for %v", waited)
		}
		if err := <-s.results; err == nil || !strings.Contains(err.Error(), "fsync") {
			t.Errorf("the queue is not bounded: %v", err)
		}
	})
}

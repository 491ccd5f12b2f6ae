package tcp_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// disk is a tcp.Disk in memory on which every write is durable at once.
type disk struct {
	content protocols.Disk
	tell    func(mark uint64, err error)
}

func (d *disk) Recover(tell func(mark uint64, err error)) (protocols.Disk, error) {
	d.tell = tell
	return d.content, nil
}

func (d *disk) Persist(p protocols.Persist) {
	for _, write := range p.Writes {
		d.content.Apply(write)
	}
	d.tell(p.Mark, nil)
}

func (*disk) Close() error { return nil }

func persist(mark uint64, records ...string) protocols.Persist {
	p := protocols.Persist{Mark: mark}
	for _, record := range records {
		p.Writes = append(p.Writes, protocols.Append{Record: record})
	}
	return p
}

// A damaged disk is logged as a warning, even if the node continues.
func TestDamageIsLogged(t *testing.T) {
	var said lockedText
	l := newTestCluster(t, 1, protocols.Stream, func(c *tcp.Config) {
		c.Log = slog.New(slog.NewTextHandler(&said, nil))
		c.Disk = &disk{content: protocols.Disk{First: 4, Log: []protocols.Record{nil, nil}, Damaged: []uint64{4, 5}}}
	})
	l.crash(1)
	if got := said.String(); !strings.Contains(got, "level=WARN") || !strings.Contains(got, `damage="record 4 of the log is damaged" records=2`) {
		t.Errorf("said %q", got)
	}
}

// lockedText is a log destination that several goroutines may use.
type lockedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedText) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lockedText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

package findings

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// server is a node with the library's in-memory stores and transport. It is its own state machine,
// and wraps the transport so that a test can delay or lose replies.
type server struct {
	*raft.InmemTransport
	raft  *raft.Raft
	id    raft.ServerID
	store *store
	// onHeartbeat is the handler that NetworkTransport would call on a connection's goroutine.
	onHeartbeat func(raft.RPC)

	mutex sync.Mutex
	// state lists the commands that the state machine reflects.
	state []string
	// applied lists the commands that Apply has received. Restore does not change it.
	applied []string
	// restores counts the calls of Restore.
	restores atomic.Int32
	// releases[peer] delays the peer's replies to AppendEntries and RequestVote until it is closed.
	releases map[raft.ServerID]chan struct{}
	// losesReplies makes AppendEntries fail after the peer has handled the request.
	losesReplies atomic.Bool
}

// store is the library's in-memory store, with two properties of durable ones that a test can select.
type store struct {
	*raft.InmemStore
	isMonotonic, isSlow atomic.Bool
	// writer is full during a slow write, so that writers take turns.
	writer chan struct{}
}

func (s *store) IsMonotonic() bool { return s.isMonotonic.Load() }

func (s *store) SetUint64(key []byte, value uint64) error {
	if s.isSlow.Load() {
		s.writer <- struct{}{}
		defer func() { <-s.writer }()
		advanceClock(10 * time.Millisecond)
	}
	return s.InmemStore.SetUint64(key, value)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// advanceClock lets virtual time pass. All tests that call it run in a synctest bubble.
func advanceClock(d time.Duration) { <-time.After(d) }

func newConfig(id raft.ServerID) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput = id, io.Discard
	return config
}

// startServer starts an empty node, which is connected to the given peers.
func startServer(t *testing.T, id raft.ServerID, peers ...*server) *server {
	s := &server{id: id, store: &store{InmemStore: raft.NewInmemStore(), writer: make(chan struct{}, 1)}}
	_, s.InmemTransport = raft.NewInmemTransport(raft.ServerAddress(id))
	s.connect(peers...)
	var err error
	s.raft, err = raft.NewRaft(newConfig(id), s, s.store, s.store, raft.NewInmemSnapshotStore(), s)
	check(t, err)
	t.Cleanup(func() { check(t, s.raft.Shutdown().Error()) })
	return s
}

// soleVoter returns the configuration in which only node a votes.
func soleVoter() raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}
}

// startCluster returns three voters, of which a leads.
func startCluster(t *testing.T) (a, b, c *server) {
	a = startServer(t, "a")
	b = startServer(t, "b", a)
	c = startServer(t, "c", a, b)
	check(t, a.raft.BootstrapCluster(soleVoter()).Error())
	awaitLeader(t, a)
	check(t, a.raft.AddVoter("b", "b", 0, 0).Error())
	check(t, a.raft.AddVoter("c", "c", 0, 0).Error())
	advanceClock(time.Second)
	return a, b, c
}

// awaitLeader waits until one of the servers leads, and returns it.
func awaitLeader(t *testing.T, servers ...*server) *server {
	t.Helper()
	for range 60_000 {
		for _, s := range servers {
			if s.raft.State() == raft.Leader {
				return s
			}
		}
		advanceClock(time.Millisecond)
	}
	t.Fatal("there is no leader after a minute")
	return nil
}

func (s *server) connect(peers ...*server) {
	for _, peer := range peers {
		s.Connect(peer.LocalAddr(), peer.InmemTransport)
		peer.Connect(s.LocalAddr(), s.InmemTransport)
	}
}

func (s *server) disconnect(peers ...*server) {
	for _, peer := range peers {
		s.Disconnect(peer.LocalAddr())
		peer.Disconnect(s.LocalAddr())
	}
}

// propose submits a command several times, and returns the result of the last.
func (s *server) propose(command string, count int) error {
	var last raft.Future
	for range count {
		last = s.raft.Apply([]byte(command), 0)
	}
	return last.Error()
}

// shortenLog lowers TrailingLogs to 10. The default needs 10,000 more entries, which takes seconds.
func (s *server) shortenLog(t *testing.T) {
	options := s.raft.ReloadableConfig()
	options.TrailingLogs = 10
	check(t, s.raft.ReloadConfig(options))
}

// heartbeatOf returns the heartbeat that a leader sends in a term.
func heartbeatOf(leader raft.ServerID, term uint64) *raft.AppendEntriesRequest {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: []byte(leader)}
	return &raft.AppendEntriesRequest{RPCHeader: header, Term: term}
}

func (s *server) hasApplied(command string) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return slices.Contains(s.applied, command)
}

// holdReplies delays the replies of the given peers until the result is called.
func (s *server) holdReplies(peers ...*server) (release func()) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	done := make(chan struct{})
	s.releases = map[raft.ServerID]chan struct{}{}
	for _, peer := range peers {
		s.releases[peer.id] = done
	}
	return sync.OnceFunc(func() { close(done) })
}

func (s *server) awaitRelease(peer raft.ServerID) {
	s.mutex.Lock()
	release := s.releases[peer]
	s.mutex.Unlock()
	if release != nil {
		<-release
	}
}

func (s *server) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) error {
	defer s.awaitRelease(id)
	err := s.InmemTransport.AppendEntries(id, to, request, reply)
	if s.losesReplies.Load() {
		return errors.New("the reply is lost")
	}
	return err
}

func (s *server) RequestVote(id raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, reply *raft.RequestVoteResponse) error {
	defer s.awaitRelease(id)
	return s.InmemTransport.RequestVote(id, to, request, reply)
}

// InstallSnapshot takes some time, so that an endless series of them does not stop the virtual clock.
func (s *server) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse, data io.Reader) error {
	advanceClock(100 * time.Millisecond)
	return s.InmemTransport.InstallSnapshot(id, to, request, reply, data)
}

func (s *server) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (s *server) SetHeartbeatHandler(handler func(raft.RPC)) { s.onHeartbeat = handler }

func (s *server) Apply(entry *raft.Log) any {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.state, s.applied = append(s.state, string(entry.Data)), append(s.applied, string(entry.Data))
	return nil
}

func (s *server) Snapshot() (raft.FSMSnapshot, error) { return snapshot(slices.Clone(s.state)), nil }

func (s *server) Restore(source io.ReadCloser) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.restores.Add(1)
	return json.NewDecoder(source).Decode(&s.state)
}

type snapshot []string

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

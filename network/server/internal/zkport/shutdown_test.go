package zkport_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

func TestCloseWaitsUntilAnswersAreRead(t *testing.T) {
	var audit journal
	runInVirtualTime(t, zkport.Config{Audit: &audit}, func(t *testing.T, s *fixture) {
		busy, idle, silent := s.unbuffered(time.Hour), s.unbuffered(time.Hour), s.pipe()
		busy.send(call(1, tree.SetData), list(2))
		closed := s.closePort(time.Minute)
		s.wantDrops(map[string]float64{"server_not_running": 2})
		idle.ends()
		silent.ends()
		late, err := s.port.Dial()
		wantEqual(t, "a new connection is refused", err != nil, true)
		s.newClient(late).ends()
		busy.send(call(3, tree.Exists))
		s.finishWrites()
		wantEqual(t, "closed before the answers are read", isDone(closed), false)
		wantEqual(t, "stops in the audit log", audit.count("serverStop"), 0)
		busy.answer(tree.SetData)
		busy.answer(tree.GetChildren)
		wantEqual(t, "closed after the answers are read", isDone(closed), true)
		busy.ends()
		wantEqual(t, "executed requests", len(s.node.asked), 2)
		wantEqual(t, "starts in the audit log", audit.count("serverStart"), 1)
		wantEqual(t, "stops in the audit log", audit.count("serverStop"), 1)
	})
}

func TestCloseWaitsUntilItsDeadline(t *testing.T) {
	for _, op := range []tree.Op{tree.SetData, tree.GetData} { // One is not answered, and one is not read.
		runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
			s.unbuffered(time.Hour).send(call(1, op))
			began := time.Now()
			receive(t, s.closePort(3*time.Second))
			wantEqual(t, "duration of Close", time.Since(began), 3*time.Second)
			s.wantUsage(zkport.Usage{})
		})
	}
}

// Heartbeats are still answered during Close. The node's own answer is discarded, but ends the wait.
func TestCloseEndsWithDiscardedHeartbeat(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Unsent: 1}}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(12 * time.Second)
		c.send(call(1, tree.SetData), list(2), heartbeat())
		closed := s.closePort(time.Minute)
		c.answer(service.Ping)
		s.finishWrites()
		c.answer(tree.SetData)
		c.answer(tree.GetChildren)
		wantEqual(t, "closed", isDone(closed), true)
		c.ends()
	})
}

// The deadlines that a new connection sets must not replace the one by which Close ends its reader.
func TestCloseDuringHandshake(t *testing.T) {
	accepts := func() bool { virtualtime.Sleep(time.Second); return true }
	runInVirtualTime(t, zkport.Config{AcceptsClients: accepts}, func(t *testing.T, s *fixture) {
		c := s.pipe()
		c.send(connectRequest())
		closed := s.closePort(time.Minute)
		c.read()
		wantEqual(t, "closed", isDone(closed), true)
	})
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		began := time.Now()
		s.pipe()
		s.port.Close(t.Context())
		wantEqual(t, "duration of Close", time.Since(began), 0)
	})
}

// Whatever a connection waits for, it ends at once when the port's deadline passes.
func TestCloseInterruptsEveryWait(t *testing.T) {
	for name, sent := range map[string][]byte{
		"room in the queue":   bytes.Repeat(call(1, tree.SetData), 400),
		"a read slot":         setData(1, 20<<10),
		"the encoding buffer": list(1),
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Requests: 1, RequestBytes: 1}}, func(t *testing.T, s *fixture) {
				s.node.data = strings.Repeat("x", 100<<10)
				defer s.port.HoldEncodingBuffer()()
				for range 8 {
					s.unbuffered(time.Hour).send(sent)
				}
				wantEqual(t, "closed", isDone(s.closePort(0)), true)
			})
		})
	}
}

func TestCloseReportsSuppressedLogLines(t *testing.T) {
	var log journal
	config := zkport.Config{Log: slog.New(slog.NewTextHandler(&log, nil)), Limits: zkport.Limits{PerAddress: -1}}
	runInVirtualTime(t, config, func(t *testing.T, s *fixture) {
		for range 23 {
			s.pipe()
		}
		for range 104 {
			s.port.Observe(tcp.Step{Effects: []protocols.Effect{protocols.Note{Kind: service.SessionExpired}, protocols.Note{}}})
		}
		receive(t, s.closePort(time.Minute))
		wantEqual(t, "summaries of drops", log.count("suppressed=3"), 1)
		wantEqual(t, "summaries of expiries", log.count("suppressed=4"), 1)
	})
}

// stalledLog is a log whose writes wait until the channel is closed.
type stalledLog chan struct{}

func (l stalledLog) Write(line []byte) (int, error) {
	<-l
	return len(line), nil
}

// A connection gives up its slot before it logs why it was dropped. Close must still wait for it, or the
// summary of suppressed lines would miss it.
func TestCloseWaitsForAConnectionWithoutASlot(t *testing.T) {
	var log struct{ io.Writer }
	log.Writer = io.Discard
	runInVirtualTime(t, zkport.Config{Log: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, s *fixture) {
		stalled := make(stalledLog)
		log.Writer = stalled
		s.pipe().send([]byte{0xff, 0xff, 0xff, 0xff})
		wantEqual(t, "connections with a slot", s.port.Usage().Sessionless, 0)
		closed := s.closePort(time.Minute)
		wantEqual(t, "closed before the drop is logged", isDone(closed), false)
		close(stalled)
		wantEqual(t, "closed", isDone(closed), true)
	})
}

func TestPortOutlivesItsNode(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(_ *testing.T, s *fixture) {
		old := s.unbuffered(time.Hour)
		old.send(setData(1, 20<<10), list(2), setData(3, 20<<10))
		s.driver.Close()
		s.startNode()
		s.wantIdle(0)
		old.ends()
		s.wantDrops(map[string]float64{"server_not_running": 1})
		s.unbuffered(time.Hour).ask(tree.Operation{Op: service.Ping})
	})
}

func TestServeBacksOffAfterErrors(t *testing.T) {
	var log journal
	runInVirtualTime(t, zkport.Config{Log: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, s *fixture) {
		var pauses []int64
		last := time.Now()
		err := s.port.Serve(scriptedListener{accept: func() (net.Conn, error) {
			pauses, last = append(pauses, time.Since(last).Milliseconds()), time.Now()
			switch len(pauses) {
			case 11:
				receive(t, s.closePort(0)) // A refused connection does not end Serve either.
				conn, _ := net.Pipe()
				return conn, nil
			case 13:
				return nil, &net.OpError{Err: net.ErrClosed}
			}
			return nil, syscall.EMFILE
		}}, zkport.Plain)
		wantEqual(t, "error", err, nil)
		wantEqual(t, "summaries of the errors", log.count("suppressed=9"), 1)
		wantEqual(t, "pauses in ms", fmt.Sprint(pauses), "[0 5 10 20 40 80 160 320 640 1000 1000 0 5]")
	})
}

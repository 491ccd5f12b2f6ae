package tcp

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols"
)

// loggingClient is a client whose messages all have one priority. It adds each flush to the events.
type loggingClient struct {
	events   chan<- string
	priority Priority
}

func (loggingClient) Send(protocols.Message) bool { return true }

func (c loggingClient) Flush() { c.events <- "flush" }

func (c loggingClient) Priority(protocols.Node, protocols.Message) Priority { return c.priority }

func (loggingClient) Admit(Priority) bool { return true }

// connectClient connects a client, which sends the given messages.
func (f *fixture) connectClient(priority Priority, messages ...protocols.Message) *Link {
	client := loggingClient{f.events, priority}
	link, err := f.driver.Connect(client, client)
	expect(f, "the error of Connect", err, nil)
	link.Deliver(messages)
	return link
}

func setTimer(name string, after time.Duration) protocols.SetTimer {
	return protocols.SetTimer{Timer: protocols.Timer{Name: name}, Min: after, Max: after}
}

// A stale reading of the clock could make the node rely on a lease that has expired.
func TestEveryEventHasTheCurrentTime(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Observers = []func(Step){func(s Step) {
			if age := f.config.Clock() - s.Now; age > timeSlice || time.Since(s.At) != age {
				f.t.Errorf("the time of %+v is %v old", s.Event, age)
			}
		}}
		f.start()
		advance(time.Second)
		f.connectClient(Normal, "a")
		advance(time.Second)
		f.connect(1).send("slow", "slow", "slow")
		advance(time.Second)
		f.emit(setTimer("second", 2*time.Second), setTimer("first", time.Second), setTimer("canceled", time.Second))
		f.emit(protocols.CancelTimer{Timer: protocols.Timer{Name: "canceled"}})
		advance(2 * time.Second)
		f.expectEvents("65535:a", "1:slow", "1:slow", "1:slow", "first", "second")
	})
}

func TestWallClockIsReportedOncePerChange(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var now time.Duration
		f.config.Clock = func() time.Duration { return now }
		f.config.WallClockCommand = func(time.Duration) protocols.Command {
			f.events <- "clock"
			return nil
		}
		f.start()
		f.expectEvents("clock")
		link := f.connectClient(Normal, "a")
		f.expectEvents("65535:a")
		for _, now = range []time.Duration{time.Hour, 0} {
			link.Deliver([]protocols.Message{"b"})
			f.expectEvents("clock", "65535:b")
		}
	})
}

func TestLongBatchYieldsToTimersAndPings(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.emit(setTimer("timer", timeSlice/2))
		f.connect(1).send("slow", "a")
		f.connectClient(Urgent, "ping")
		f.connectClient(Normal, "read")
		advance(timeSlice)
		f.expectEvents("1:slow", "timer", "65535:ping", "1:a", "65534:read")
	})
}

func TestNoPriorityStarvesAnother(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.whileBusy(func() {
			f.connectClient(Urgent, "slow")
			f.connectClient(Urgent, "ping")
			f.connectClient(Bulk, "a")
		})
		advance(timeSlice)
		f.expectEvents("65535:slow", "65533:a", "65534:ping")
	})
}

func TestAnswersAreFlushedBeforeAnExpensiveRequest(t *testing.T) {
	withDriver(t, func(f *fixture) {
		link := f.connectClient(Bulk)
		f.driver.mailbox.post(mailboxEntry{do: func() {
			f.driver.send(protocols.Send{To: link.id, Message: "answer"})
			link.Deliver([]protocols.Message{"a"})
		}})
		f.expectEvents("flush", "65535:a")
	})
}

func TestClientDisconnectsOnceAfterItsMessages(t *testing.T) {
	for _, links := range []protocols.LinkKind{protocols.Stream, protocols.Datagram} {
		withFixture(t, func(f *fixture) {
			f.config.Links = links
			f.start()
			link := f.connectClient(Normal, "slow")
			f.expectEvents("65535:slow")
			link.Deliver([]protocols.Message{"a", "b"})
			link.Close()
			link.Resume()
			advance(timeSlice)
			f.expectEvents("65535:a", "65535:b", "65535:-")
			link.Close()
			f.expectEvents()
			expect(f, "the number of clients", len(f.driver.clients.all), 0)
		})
	}
}

// sizedValue is a command that the node never answers. Its value is its size.
type sizedValue int

func (s sizedValue) Size() int { return int(s) }

func TestNodeGetsNothingAfterADiskFailure(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.disk.closeErr = syscall.EBADF
		f.open()
		f.send(3, "a")
		var late <-chan Response
		f.whileBusy(func() {
			f.emit(setTimer("timer", 0))
			f.driver.mailbox.post(mailboxEntry{do: func() { f.connectClient(Urgent, "ping") }})
			f.disk.report(0, syscall.EIO)
			f.connect(1).send("a")
			late = inBackground(func() Response { return f.driver.Request(f.t.Context(), 1, 2, sizedValue(10)) })
		})
		f.expectOpenConns(0)
		expect(f, "the error of a queued request", (<-late).Err, ErrStopped)
		expect(f, "the size of the requests", f.driver.Stats().RequestBytes, 0)
		expect[error](f, "the reason to stop", errors.Unwrap(f.driver.Close()), syscall.EIO)
		f.expectEvents()
	})
}

// haltingNode halts at the first timer or message.
type haltingNode struct{ *fixture }

func (n haltingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.fixture.Step(now, event, out); len(n.events) > 0 {
		out.Note(protocols.Note{Kind: protocols.Halted})
	}
}

func TestHaltedNodeGetsNoFurtherEvent(t *testing.T) {
	for want, queueEvents := range map[string]func(*fixture){
		"first": func(f *fixture) { f.emit(setTimer("first", 0), setTimer("second", 0)) },
		"1:a":   func(f *fixture) { f.connect(1).send("a", "b") },
		"65535:a": func(f *fixture) {
			for _, priority := range []Priority{Urgent, Urgent, Normal} {
				f.connectClient(priority, "a", "b")
			}
		},
	} {
		withFixture(t, func(f *fixture) {
			f.config.Node = haltingNode{f}
			f.start()
			f.whileBusy(func() { queueEvents(f) })
			<-f.driver.Done()
			f.expectEvents(want)
		})
	}
}

// slowClosingDisk takes a second to close.
type slowClosingDisk struct{ Disk }

func (d slowClosingDisk) Close() error {
	virtualtime.Sleep(time.Second)
	return d.Disk.Close()
}

// Peers must learn of the stop even if the disk hangs, and the next driver needs the disk's lock.
func TestCloseEndsConnectionsAndThenWaitsForTheDisk(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Disk, f.disk.closeErr = slowClosingDisk{&f.disk}, syscall.EIO
		f.start()
		f.connect(1)
		closed := inBackground(f.driver.Close)
		f.expectOpenConns(0)
		expect[error](f, "the error of Close", errors.Unwrap(<-closed), syscall.EIO)
	})
}

func TestReplyReachesAllCallersThatStillWait(t *testing.T) {
	withDriver(t, func(f *fixture) {
		request := func(ctx context.Context, client protocols.ClientID) <-chan Response {
			return inBackground(func() Response { return f.driver.Request(ctx, client, 1, "unanswered") })
		}
		short, cancel := context.WithTimeout(f.t.Context(), time.Second)
		defer cancel()
		waiting, abandoned, other := request(f.t.Context(), 1), request(short, 1), request(short, 2)
		expect(f, "the error after a timeout", (<-abandoned).Err, ErrUnknown)
		expect(f, "the error after a timeout", (<-other).Err, ErrUnknown)
		expect(f, "the response to the retry", <-f.emit(), Response{Result: "done"})
		expect(f, "the response to the first call", <-waiting, Response{Result: "done"})
		expect(f, "the number of awaited requests", len(f.driver.waiters), 0)
	})
}

func TestInspectNeverRunsAfterItReturns(t *testing.T) {
	withDriver(t, func(f *fixture) {
		inspect := func() bool {
			ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
			defer cancel()
			return f.driver.Inspect(ctx, func(protocols.Node, time.Duration) { f.events <- "inspected" })
		}
		f.whileBusy(func() { expect(f, "the result of Inspect", inspect(), false) })
		f.expectEvents()
		expect(f, "the time of Inspect", timeOf(func() { expect(f, "the result of Inspect", inspect(), true) }), 0)
		f.expectEvents("inspected")
	})
}

func TestObserversSeeEachEffectOnceBeforeItIsCarriedOut(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Observers = []func(Step){func(s Step) {
			if len(s.Effects) > 0 {
				f.events <- fmt.Sprintf("%d effects, %d sent", len(s.Effects), f.driver.Stats().Peers[0].Sent)
			}
		}}
		f.start()
		f.send(1, "a")
		f.send(1, "b")
		f.expectEvents("2 effects, 0 sent", "2 effects, 1 sent")
		expect(f, "the length of the buffer of effects", len(f.driver.effects), 2)
	})
}

// numbers is a message that takes eight times the size of its encoding in memory.
type numbers []int64

// While an fsync hangs, the node must not collect all that a quorum of others goes on committing.
func TestPeersWaitWhileTheDiskIsFarBehind(t *testing.T) {
	for name, fillBacklog := range map[string]func(*fixture, *peerEnd){
		"peer": func(f *fixture, peer *peerEnd) {
			peer.send(strings.Repeat("x", 100))
			<-f.events
		},
		"peer's message that grows in memory": func(f *fixture, peer *peerEnd) {
			encoded := f.config.Codec.Canonical(make(numbers, 20))
			peer.write(append([]byte{0, 0, 0, byte(len(encoded))}, encoded...))
			<-f.events
		},
		"client": func(f *fixture, _ *peerEnd) {
			f.connectClient(Normal, sizedValue(101))
			<-f.events
		},
		"request": func(f *fixture, _ *peerEnd) {
			inBackground(func() Response { return f.driver.Request(f.t.Context(), 1, 2, sizedValue(101)) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				f.config.Limits.MaxBacklogBytes = 100
				f.disk.delay = time.Second
				f.start()
				peer := f.connect(1)
				fillBacklog(f, peer) // This does not count, because the disk is idle.
				synctest.Wait()
				<-f.emit(protocols.Persist{Mark: 1}, setTimer("timer", time.Second/2))
				peer.send("a")
				f.expectEvents("1:a")

				fillBacklog(f, peer)
				synctest.Wait()
				peer.send("b")
				advance(time.Second / 2)
				f.expectEvents("timer")
				advance(time.Second / 2)
				f.expectEvents("mark 1", "1:b")
				expect(f, "the number of pauses", f.driver.Stats().BacklogPauses, 1)
			})
		})
	}
}

func TestBrokenConnectionIsReportedWhileTheDiskIsFarBehind(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxBacklogBytes = 1
		f.disk.delay = time.Minute
		f.start()
		peer := f.connect(1)
		<-f.emit(protocols.Persist{Mark: 1})
		peer.send("a")
		f.expectEvents("1:a")
		peer.send("b").disconnect()
		advance(time.Minute / 2)
		f.expectEvents("1:-")
		advance(time.Minute / 2)
		f.expectEvents("mark 1")
	})
}

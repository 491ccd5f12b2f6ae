package tcp

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols"
)

// withConnection runs a test twice: on a connection that node 1 has dialed, and on one that it has accepted.
func withConnection(t *testing.T, test func(f *fixture, p *peerEnd)) {
	withDriver(t, func(f *fixture) { test(f, f.connect(1)) })
	withDriver(t, func(f *fixture) {
		f.send(1, "first")
		p := f.nextDial().accept()
		p.expectFrame("first")
		test(f, p)
	})
}

// No deadline of the handshake outlives it, and only silence ends an idle connection.
func TestKeepAlivesHoldAnIdleConnection(t *testing.T) {
	withConnection(t, func(f *fixture, p *peerEnd) {
		for range 10 {
			advance(2 * f.config.Limits.KeepAlive)
			p.send().expectFrame()
		}
		f.send(1, "a")
		p.expectFrame("a")
		f.expectEvents()
		p.expectClosedAfter(f.config.Limits.SilenceTimeout)
		f.expectEvents("1:-")
	})
}

// On a thin link, the kernel may take no further bytes for a long time.
func TestBlockedWriteEndsOnlyWhenThePeerIsSilent(t *testing.T) {
	withConnection(t, func(f *fixture, p *peerEnd) {
		f.send(1, "a")
		f.send(1, "stale")
		for range 3 {
			advance(f.config.Limits.SilenceTimeout - 1)
			p.send()
		}
		f.expectEvents()
		advance(f.config.Limits.SilenceTimeout)
		f.expectEvents("1:-")
		f.expectOpenConns(0)
		f.send(1, "b")
		f.nextDial().accept().expectFrame("b")
	})
}

func TestNewConnectionReplacesTheOld(t *testing.T) {
	withConnection(t, func(f *fixture, old *peerEnd) {
		old.send("a")
		p := f.connect(1).send("b")
		old.expectClosedAfter(0)
		f.expectEvents("1:a", "1:-", "1:b")
		f.send(1, "c")
		p.expectFrame("c")
	})
}

// A reader that waits for room in the mailbox still belongs to the old connection.
func TestReplacementWaitsForTheOldReader(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxMailboxBytes = 1
		f.start()
		var p *peerEnd
		f.whileBusy(func() {
			f.connect(1).send("a").send("b")
			p = f.connect(1)
			expect(f, "the size of the mailbox", f.driver.Stats().Mailbox, 1)
		})
		p.send("c")
		f.expectEvents("1:a", "1:b", "1:-", "1:c")
		f.send(1, "d")
		p.expectFrame("d")
	})
}

func TestStopReleasesAReaderAndItsReplacement(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxMailboxBytes = 1
		f.start()
		f.whileBusy(func() {
			f.connect(1).send("a").send("b")
			f.connect(1)
			inBackground(f.driver.Close)
		})
	})
}

func TestStopEndsHandshakesInEveryState(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.open()
		readAs[welcome](f.greet(1, firstProcess))
		f.send(3, "a")
		f.expectOpenConns(3)
	})
}

func TestDisconnectsAreMergedUnlessAMessageCameBetween(t *testing.T) {
	withDriver(t, func(f *fixture) {
		var p *peerEnd
		f.whileBusy(func() {
			f.send(1, "sent before the node knew")
			f.connect(1).send("a").disconnect()
			f.connect(1).send().disconnect()
			f.send(1, "sent between the disconnections")
			f.connect(1).send("b").send().disconnect()
			p = f.connect(1)
		})
		f.expectEvents("1:a", "1:-", "1:b", "1:-")
		f.send(1, "c")
		p.expectFrame("c")
	})
}

func TestFailedDialIsReportedAndClosed(t *testing.T) {
	timeout := Limits{}.withDefaults().HandshakeTimeout
	for name, c := range map[string]struct {
		answer []byte
		after  time.Duration
	}{
		"no answer":                 {nil, timeout},
		"no handshake":              {[]byte("HTTP"), 0},
		"another kind of frame":     {probeReply{}.encode(), 0},
		"another version":           {welcome{Version: ProtocolVersion + 1}.encode(), 0},
		"a refusal":                 {(&refusal{Code: refuseNode}).encode(), 0},
		"a dial that never follows": {(&refusal{Code: refuseDialing}).encode(), timeout},
	} {
		t.Run(name, func(t *testing.T) {
			withDriver(t, func(f *fixture) {
				f.send(3, "lost")
				if p := f.nextDial(); c.answer != nil {
					p.write(c.answer)
				}
				expect(f, "the time to fail", timeOf(func() { expect(f, "the event", <-f.events, "3:-") }), c.after)
				f.expectOpenConns(0)
				f.send(3, "a")
				f.nextDial().accept().expectFrame("a")
			})
		})
	}
}

func TestBackoffGrowsToItsLimitUntilAConnectionWorks(t *testing.T) {
	for _, peerDials := range []bool{true, false} {
		withDriver(t, func(f *fixture) {
			for range 2 {
				f.peersAreDown.Store(true)
				for _, limit := range []time.Duration{0, 10, 20, 40, 80, 160, 320, 640, 1000, 1000, 1000, 1000} {
					limit *= time.Millisecond
					f.send(1, "lost")
					if pause := timeOf(func() { <-f.events }); pause < limit/2 || pause > limit {
						f.t.Fatalf("the driver paused for %v, want %v to %v", pause, limit/2, limit)
					}
				}
				f.peersAreDown.Store(false)
				f.send(1, "a")
				var p *peerEnd
				if peerDials {
					p = f.connect(1)
				} else {
					p = f.nextDial().accept().send()
				}
				p.expectFrame("a")
				advance(f.config.Limits.MaxBackoff)
				f.expectOpenConns(1)
				p.disconnect()
				f.expectEvents("1:-")
			}
		})
	}
}

func TestDialOfTheHigherIDWins(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.send(1, "a")
		own := f.nextDial()
		expect(f, "the refusal", readAs[*refusal](f.greet(1, firstProcess)).Code, refuseDialing)
		own.accept().expectFrame("a")
		f.expectOpenConns(1)
	})
	for _, refusalComesFirst := range []bool{true, false} {
		withDriver(t, func(f *fixture) {
			f.send(3, "a")
			if own := f.nextDial(); refusalComesFirst {
				own.write((&refusal{Code: refuseDialing}).encode())
			}
			p := f.greet(3, firstProcess)
			f.send(3, "b")
			f.expectOpenConns(1)
			p.confirm().expectFrame("a", "b")
			advance(f.config.Limits.HandshakeTimeout)
			f.expectEvents()
		})
	}
}

func TestIncompleteHandshakesTimeOut(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.open().expectClosedAfter(f.config.Limits.HandshakeTimeout)
		f.greet(1, firstProcess).expectClosedAfter(f.config.Limits.HandshakeTimeout)
		f.expectOpenConns(0)
		f.send(1, "a")
		f.nextDial().accept().expectFrame("a")
		f.expectEvents()
	})
}

func TestLaterHandshakeEndsAnUnconfirmedOne(t *testing.T) {
	// A goroutine that waits for a mutex stops virtual time, so the test would hang rather than fail.
	watchdog := time.AfterFunc(20*time.Second, func() { panic("a handshake waits for an abandoned one") })
	defer watchdog.Stop()
	withDriver(t, func(f *fixture) {
		for range 3 {
			readAs[welcome](f.greet(1, firstProcess))
			f.expectOpenConns(1)
		}
		f.connect(1).send("a")
		f.expectEvents("1:a")
	})
}

func TestFailedHandshakeLeavesTheConnectionInUse(t *testing.T) {
	withConnection(t, func(f *fixture, p *peerEnd) {
		f.greet(1, firstProcess).disconnect()
		f.send(1, "a")
		p.expectFrame("a")
		f.expectOpenConns(1)
	})
}

func TestDialEndsWhenTheConnectionIsReplaced(t *testing.T) {
	withConnection(t, func(f *fixture, old *peerEnd) {
		p := f.greet(1, firstProcess)
		old.disconnect()
		f.send(1, "a")
		p.confirm().expectFrame("a")
		f.expectOpenConns(1)
	})
}

func TestOverflowDuringAHandshakeLeavesNoGap(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxQueueBytes = 20
		f.start()
		p := f.greet(1, firstProcess)
		for _, to := range []protocols.NodeID{1, 3} {
			f.send(to, "a")
			f.send(to, strings.Repeat("x", 20))
		}
		f.expectEvents("1:-", "3:-")
		f.send(1, "b")
		f.expectOpenConns(1)
		p.confirm().expectFrame("b")
	})
}

// A Zab leader sends all that a follower lacks of its log in one step. If that broke the connection, so would
// every further attempt.
func TestOneStepMayExceedTheQueue(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxQueueBytes = 20
		f.start()
		p := f.connect(1).send("a")
		long := strings.Repeat("x", 15)
		burst := slices.Repeat([]protocols.Effect{protocols.Send{To: 1, Message: long}}, 3)
		f.send(1, "b") // The writer blocks on this message, so the next ones stay queued.
		f.send(1, "c")
		f.emit(burst...)
		f.send(1, "d")
		p.expectFrame("b")
		p.expectFrame("c", long, long, long, "d")
		f.expectEvents("1:a")

		f.send(1, "e")
		f.emit(burst...)
		f.emit(burst...)
		f.expectEvents("1:-")
	})
}

func TestLostDatagramIsCountedAndBreaksNothing(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Links, f.config.Limits.MaxQueueBytes = protocols.Datagram, 20
		f.start()
		p := f.connect(1).send("a")
		f.send(1, strings.Repeat("x", 20))
		f.send(1, "b")
		p.expectFrame("b")
		f.send(1, "c") // The writer blocks on this message, so the next one stays queued.
		f.send(1, "d")
		size := len(f.encode("a"))
		frame := uint64(network.FrameHeader + size)
		want := PeerStats{ID: 1, Connected: true, Version: ProtocolVersion, Connects: 1, Sent: 3, Received: 1, Lost: 1, BytesIn: frame, BytesOut: frame, Queued: size}
		expect(f, "the statistics", f.driver.Stats().Peers[0], want)
		p.disconnect()
		want.Connected, want.Breaks, want.Lost, want.Queued = false, 1, 2, 0
		expect(f, "the statistics", f.driver.Stats().Peers[0], want)
	})
}

func TestFloodEvictsOnlyTheOldestHandshake(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxUnauthenticated = 2
		f.start()
		p, oldest := f.connect(1), f.open()
		f.open()
		f.expectOpenConns(3)
		f.open()
		oldest.expectClosedAfter(0)
		f.expectOpenConns(3)
		p.send("a")
		f.expectEvents("1:a")
		expect(f, "the number of accepted connections", f.driver.Stats().Accepted, 4)
	})
}

// connFrom is a connection that comes from a given IP address.
type connFrom struct {
	*driverEnd
	host string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.host)} }

func TestFloodFromManyHostsSparesThoseOfPeers(t *testing.T) {
	for _, network := range []string{"10.0.0.", "2001:db8::"} {
		floodFromManyHosts(t, network)
	}
}

// floodFromManyHosts checks that peers can connect during a flood from other addresses that begin with network.
func floodFromManyHosts(t *testing.T, network string) {
	withFixture(t, func(f *fixture) {
		f.config.Limits.MaxUnauthenticated = 4
		f.config.Peers[3] = "three|" + net.JoinHostPort(network+"3", "1")
		f.start()
		openFrom := func(host string) *peerEnd {
			near, far := f.newPipe()
			f.listener.conns <- connFrom{near, host}
			return far
		}
		connect := func(p *peerEnd, id protocols.NodeID) *peerEnd {
			h := hello{VersionLow: ProtocolVersion, VersionHigh: ProtocolVersion, From: id, To: 2, Cluster: "test", ProcessID: firstProcess}
			return p.write(h.encode()).confirm()
		}
		connect(openFrom(network+"1"), 1).disconnect()
		returning, configured := openFrom(network+"1"), openFrom(network+"3")
		for i := range 10 {
			openFrom(fmt.Sprint(network, 10+i))
		}
		f.expectOpenConns(4)
		connect(returning, 1)
		connect(configured, 3)
	})
}

func TestAcceptErrorsOnlyPauseTheListener(t *testing.T) {
	withDriver(t, func(f *fixture) {
		for range 20 {
			f.listener.conns <- nil
		}
		expect(f, "the pause after many errors", timeOf(func() { f.connect(1) }), time.Second)
		expect(f, "the pause after a success", timeOf(func() { f.connect(3) }), 0)
	})
}

func TestSecondProcessIsRefusedOnlyWhileTheFirstIsAlive(t *testing.T) {
	withConnection(t, func(f *fixture, first *peerEnd) {
		go io.Copy(io.Discard, first)
		for range 5 {
			first.send()
			advance(2 * f.config.Limits.KeepAlive)
			expect(f, "the refusal", readAs[*refusal](f.greet(1, secondProcess)).Code, refuseDuplicateID)
			expect(f, "DuplicateID", readAs[probeReply](f.greet(1, 0)).DuplicateID, true)
			f.expectOpenConns(1)
		}
		advance(f.config.Limits.KeepAlive)
		expect(f, "DuplicateID", readAs[probeReply](f.greet(1, 0)).DuplicateID, false)
		f.greet(1, secondProcess).confirm().send("a")
		f.expectEvents("1:-", "1:a")
	})
	withConnection(t, func(f *fixture, first *peerEnd) {
		second := f.greet(1, secondProcess)
		first.disconnect()
		second.confirm()
	})
}

func TestSurplusConnectionOfARedialIsClosed(t *testing.T) {
	withDriver(t, func(f *fixture) {
		healed := time.Now().Add(redialInterval + time.Second)
		config := Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
			virtualtime.Sleep(time.Until(healed))
			return f.dial(ctx, address)
		}}
		conn, err := config.dialPeer(f.t.Context(), "one")
		expect(f, "the error", err, nil)
		expect(f, "the number of dials", len(f.dials), 2)
		f.expectOpenConns(1)
		conn.Close()
	})
}

func TestDialThatIsCanceledAfterItsHandshakeIsClosed(t *testing.T) {
	withDriver(t, func(f *fixture) {
		f.send(1, "a")
		conn, p := f.nextDial(), f.driver.currentPeers()[1]
		p.mu.Lock()
		writeHandshake(conn, welcome{ProtocolVersion, firstProcess, ""}.encode())
		for range 1000 { // The dialer runs up to the mutex, for which synctest.Wait cannot wait.
			runtime.Gosched()
		}
		p.abortConnecting()
		p.mu.Unlock()
		f.expectOpenConns(0)
	})
}

func TestRepeatedFailuresDoNotFloodTheLog(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var log strings.Builder
		f.config.Log = slog.New(slog.NewTextHandler(&log, nil))
		f.start()
		f.peersAreDown.Store(true)
		for outage := 1; outage <= 2; outage++ {
			for range 3 {
				f.send(1, "a")
				readAs[*refusal](f.greet(9, firstProcess))
				advance(20 * time.Second)
			}
			expect(f, "the number of logged dials", strings.Count(log.String(), "cannot be reached"), outage)
			expect(f, "the number of logged refusals", strings.Count(log.String(), "was rejected"), outage)
			f.connect(1).send().disconnect()
		}
	})
}

// An error of TLS may quote the certificate of whoever has taken a peer's address.
func TestDialErrorsAreCutInTheLog(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var log strings.Builder
		f.config.Log = slog.New(slog.NewTextHandler(&log, nil))
		f.config.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
			return nil, fmt.Errorf("%d%s", DialedNode(ctx), strings.Repeat("#", 60_000))
		}
		f.start()
		f.send(3, "a")
		advance(time.Second)
		expect(f, "the number of cut errors about node 3", strings.Count(log.String(), "error=3"+strings.Repeat("#", maxAttributeBytes-1)+"...\n"), 1)
	})
}

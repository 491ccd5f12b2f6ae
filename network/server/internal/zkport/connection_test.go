package zkport_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// runInVirtualTime runs a test with a fake clock. The port has no listener, so clients must connect
// in memory.
func runInVirtualTime(t *testing.T, limits zkport.Limits, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		node, config := newFakeNode(t)
		driver, err := tcp.Start(config)
		if err != nil {
			t.Fatal(err)
		}
		port := zkport.New(zkport.Config{Limits: limits})
		port.SetDriver(driver)
		t.Cleanup(func() {
			port.Close(t.Context())
			driver.Close()
		})
		test(t, &fixture{t: t, node: node, driver: driver, port: port})
	})
}

// The handshake's timeout ends a connection without a session, and no other.
func TestOnlyTheHandshakeHasADeadline(t *testing.T) {
	runInVirtualTime(t, zkport.Limits{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		silent, err := s.port.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		time.Sleep(time.Minute)
		s.wantDrops(map[string]float64{"connect_timeout": 1})
		c.conn.SetDeadline(time.Now().Add(waitTimeout))
		c.ask(tree.Operation{Op: service.Ping})
	})
}

// A client that disconnects gives back its share of every limit, whatever it was doing.
func TestDisconnectsFreeSharedLimits(t *testing.T) {
	data := strings.Repeat("x", 100<<10)
	large := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: data}})
	limits := zkport.Limits{Connections: 1, PerAddress: 1, RequestBytes: 50 << 10, Queue: 1 << 10}
	for name, sent := range map[string][]byte{
		"within a large request": large[:len(large)/2],
		"before the response":    large,
		"within a list":          list(1),
		"within a znode's data":  call(1, tree.GetData),
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, limits, func(_ *testing.T, s *fixture) {
				s.node.data = data
				for range 10 {
					c := s.unbuffered(time.Hour)
					c.write(sent)
					synctest.Wait()
					c.conn.Close()
					synctest.Wait()
				}
				c := s.unbuffered(time.Hour)
				c.write(large)
				synctest.Wait()
				s.finishWrites()
				c.answer(tree.SetData)
				c.write(list(2))
				c.answer(tree.GetChildren)
			})
		})
	}
}

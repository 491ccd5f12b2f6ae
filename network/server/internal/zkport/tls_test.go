package zkport_test

import (
	"crypto/tls"
	"net"
	"testing"
	"testing/synctest"

	"quorumlab/network/server/internal/zkport"
)

func withTLS(t *testing.T) zkport.Config {
	return zkport.Config{TLS: &tls.Config{Certificates: selfSigned(t, "300c310a3008060355040313016b"), SessionTicketsDisabled: true}}
}

// securePipe connects a client in memory. Its TLS handshake happens with the first write.
func (s *fixture) securePipe() *client {
	here, there := net.Pipe()
	if err := s.port.Accept(there, zkport.Secure); err != nil {
		s.t.Fatal(err)
	}
	return s.newClient(tls.Client(here, &tls.Config{InsecureSkipVerify: true}))
}

func TestHandshakeWaitsForItsTurn(t *testing.T) {
	runInVirtualTime(t, withTLS(t), func(t *testing.T, s *fixture) {
		known := s.securePipe()
		known.write(connectRequest())
		known.read()
		synctest.Wait()
		s.port.BlockLoginThrottle()
		s.securePipe().send(connectRequest())
		wantEqual(t, "connections without a session", s.port.Usage().Sessionless, 1)
		known.write(heartbeat())
		known.read()
	})
}

func TestLargeHandshakesMakeRoom(t *testing.T) {
	config := withTLS(t)
	config.Limits.PerAddress = -1
	runInVirtualTime(t, config, func(t *testing.T, s *fixture) {
		known := s.securePipe()
		known.write(connectRequest())
		known.read()
		// The record has 16 KiB, and begins a ClientHello that is longer.
		record := append([]byte{0x16, 3, 1, 0x40, 0, 1, 0, 0x70, 0}, make([]byte, 16<<10-4)...)
		for range 600 {
			here, there := net.Pipe()
			defer here.Close()
			if err := s.port.Accept(there, zkport.Secure); err != nil {
				t.Fatal(err)
			}
			here.Write(record)
		}
		synctest.Wait()
		wantEqual(t, "unfinished handshakes", s.port.Usage().Sessionless, 8<<20/len(record))
		late := s.securePipe()
		late.write(connectRequest())
		late.read()
		known.write(heartbeat())
		known.read()
	})
}

func TestLoginWaitsForItsTurn(t *testing.T) {
	runInVirtualTime(t, zkport.Config{RequireAuth: []string{"digest"}}, func(t *testing.T, s *fixture) {
		s.port.BlockLoginThrottle()
		c := s.pipe()
		c.write(connectRequest())
		c.read()
		c.send(encode(authentication("digest", "ann:pw")))
		wantEqual(t, "connections without a session", s.port.Usage().Sessionless, 1)
	})
}

// Records of one byte stand for updates of the keys, which package tls cannot be made to send.
func TestManyRecordsWaitForTheirTurn(t *testing.T) {
	runInVirtualTime(t, withTLS(t), func(t *testing.T, s *fixture) {
		s.port.BlockRecordThrottle()
		c := s.securePipe()
		c.write(connectRequest())
		c.read()
		c.send(setData(1, 50<<10))
		wantEqual(t, "requests in large records", len(s.node.asked), 1)
		go func() {
			for _, b := range setData(2, 40) {
				c.conn.Write([]byte{b})
			}
		}()
		synctest.Wait()
		wantEqual(t, "requests after one in tiny records", len(s.node.asked), 1)
	})
}

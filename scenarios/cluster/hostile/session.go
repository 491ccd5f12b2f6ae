package hostile

import (
	"bufio"
	"context"
	"errors"
	"math"
	"net"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// answerTimeout is how long the client waits for a server. It is also the timeout of its sessions.
const answerTimeout = 2 * time.Second

// session is a bare connection. Unlike a client library, it sends whatever it is given, and never
// connects again.
type session struct {
	conn   net.Conn
	reader *bufio.Reader
	// granted is the server's answer to the request for a session.
	granted zookeeper.ConnectResponse
	xid     int32
	// stopWatching undoes the arrangement that closes conn when the context ends.
	stopWatching func() bool
}

// connect sends a request for a session to a random server, and waits for the answer. The connection
// closes when ctx ends.
func (c *Client) connect(ctx context.Context, request zookeeper.ConnectRequest) (*session, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", pick(c.random, c.servers))
	if err != nil {
		return nil, err
	}
	s := &session{conn: conn, reader: bufio.NewReader(conn), stopWatching: context.AfterFunc(ctx, func() { conn.Close() })}
	request.Timeout = int32(answerTimeout.Milliseconds())
	s.write(jute.AppendConnectRequest(nil, request))
	packet, err := s.read()
	if err == nil {
		s.granted, err = jute.DecodeConnectResponse(packet)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// openSession returns a new session at a random server.
func (c *Client) openSession(ctx context.Context) (*session, error) {
	s, err := c.connect(ctx, zookeeper.ConnectRequest{})
	if err == nil && s.granted.Session == 0 {
		s.close()
		return nil, errors.New("the server has refused a new session")
	}
	return s, err
}

// close closes the connection, and leaves the session to expire.
func (s *session) close() {
	s.stopWatching()
	s.conn.Close()
}

// write sends a packet. If that fails, so does the next read.
func (s *session) write(packet []byte) {
	s.conn.SetWriteDeadline(time.Now().Add(answerTimeout))
	s.conn.Write(packet)
}

// read returns the next packet.
func (s *session) read() ([]byte, error) {
	s.conn.SetReadDeadline(time.Now().Add(answerTimeout))
	return jute.ReadPacket(s.reader, math.MaxInt32)
}

// send numbers and sends a request, without waiting for its answer.
func (s *session) send(request zookeeper.Request) {
	s.xid++
	request.Xid = s.xid
	s.write(jute.AppendRequest(nil, &request))
}

// receive returns the result of the oldest unanswered request, whose opcode is op. It skips watch events.
func (s *session) receive(op tree.Op) (tree.Result, error) {
	for {
		packet, err := s.read()
		if err != nil {
			return tree.Result{}, err
		}
		if !jute.IsEvent(packet) {
			response, err := jute.DecodeResponse(packet, op)
			return response.Result, err
		}
	}
}

// do sends a request, and returns its result.
func (s *session) do(operation tree.Operation) (tree.Result, error) {
	s.send(zookeeper.Request{Operation: operation})
	return s.receive(operation.Op)
}

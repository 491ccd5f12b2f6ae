package command

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/network/tcp/door"
	"quorumlab/protocols"
	"quorumlab/protocols/machine"
)

// The ZooKeeper client port also serves curl and browsers. Each request is a short
// ZooKeeper session, with the permissions of its login.

// handedOn is a listener for connections that another one accepted.
type handedOn struct {
	conns chan net.Conn
	open  context.Context // ends when it is closed
	close context.CancelFunc
}

func newHandedOn() *handedOn {
	open, close := context.WithCancel(context.Background())
	return &handedOn{make(chan net.Conn), open, close}
}

func (h *handedOn) add(conn net.Conn) {
	select {
	case h.conns <- conn:
	case <-h.open.Done():
		conn.Close()
	}
}

// Accept implements net.Listener.
func (h *handedOn) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.open.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (h *handedOn) Close() error {
	h.close()
	return nil
}

// Addr implements net.Listener.
func (h *handedOn) Addr() net.Addr { return &net.TCPAddr{} }

// execute executes a gateway command on znodes.
func (s *server) execute(ctx context.Context, login string, c machine.Command) (result machine.Result, err error) {
	if c.Key, err = keyOf(c.Key); err != nil {
		return result, err
	}
	z, err := openZnodes(ctx, []string{"127.0.0.1:1"}, time.Minute, func(string, string, time.Duration) (net.Conn, error) { return s.port.Dial() })
	if err != nil {
		return result, &door.Fault{Kind: protocols.NoQuorum, Done: "no", Message: "the node has no leader, or no quorum"}
	}
	defer z.close()
	if login != "" {
		if err := z.AddAuth("digest", []byte(login)); err != nil {
			return result, err
		}
	}
	got, err := z.Do(ctx, c)
	_, unknown := errors.AsType[*door.UnknownError](err)
	switch {
	case unknown, errors.Is(err, context.DeadlineExceeded):
		return result, &door.Fault{Kind: "timeout", Done: "unknown", Message: err.Error(), Hint: "read the key"}
	case errors.Is(err, zk.ErrNoAuth):
		return result, &door.Fault{Kind: "forbidden", Done: "no", Message: "the znode's access rules forbid it", Hint: "curl --user NAME:PASSWORD"}
	case err != nil:
		return result, err
	}
	return got.(machine.Result), nil
}

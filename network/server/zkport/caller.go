package zkport

import (
	"bufio"
	"cmp"
	"context"
	"net"
	"sync"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// Caller is a client for measurements. It has no goroutines, watches or pings, so it leaves the
// processors to the servers: a client library takes a third more time for each request.
// Several goroutines may use it at once; their calls share a connection.
type Caller struct {
	ctx     context.Context
	servers func() []string

	mu     sync.Mutex
	next   int // counts the servers tried
	conn   net.Conn
	reader *bufio.Reader
	xid    int32
	packet []byte
	// read is closed when the answer to the latest call has been read.
	read chan struct{}
}

const (
	// callWithin is how long a server has to answer. callerIdle is the session timeout that is asked
	// for: after a longer silence, a call takes a new session and more time.
	callWithin = 5 * time.Second
	callerIdle = 40 * time.Second
	// callFor is how long a call is tried, callPause the time between two tries.
	callFor   = 20 * time.Second
	callPause = 10 * time.Millisecond
)

// NewCaller returns a client that tries the given server first. It asks for the servers (host:port,
// at least one) whenever it connects, since they may be replaced. Its calls end
// with the context, and its session by its timeout.
func NewCaller(ctx context.Context, servers func() []string, first int) *Caller {
	return &Caller{ctx: ctx, servers: servers, next: first}
}

// Do has an operation executed, perhaps more than once: if a connection breaks, it asks the
// next server, in a new session. The error is that of the last try.
func (c *Caller) Do(operation tree.Operation) (tree.Result, error) {
	for end := time.Now().Add(callFor); ; time.Sleep(callPause) {
		result, err := c.try(operation)
		if err == nil || c.ctx.Err() != nil || time.Now().After(end) {
			return result, err
		}
	}
}

// try sends a call, and reads its answer when those before it have been read.
func (c *Caller) try(operation tree.Operation) (tree.Result, error) {
	c.mu.Lock()
	if err := c.connect(); err != nil {
		c.mu.Unlock()
		return tree.Result{}, err
	}
	conn, reader, before, read := c.conn, c.reader, c.read, make(chan struct{})
	defer close(read)
	c.read, c.xid = read, max(c.xid+1, 1)
	c.packet = jute.AppendCall(c.packet[:0], &zookeeper.Call{Xid: c.xid, Operation: operation})
	conn.SetDeadline(time.Now().Add(callWithin))
	conn.Write(c.packet) // an error shows below
	c.mu.Unlock()
	if before != nil {
		<-before
	}
	packet, err := jute.ReadPacket(reader, 2*jute.PacketMost)
	answer, malformed := jute.DecodeAnswer(packet, operation.Op)
	if err = cmp.Or(err, malformed); err != nil {
		conn.Close()
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.conn == conn {
			c.conn = nil
		}
	}
	return answer.Result, err
}

// connect opens a session with the next server, unless there is one; mu is held.
func (c *Caller) connect() error {
	if c.conn != nil {
		return nil
	}
	c.next++
	servers := c.servers()
	conn, err := (&net.Dialer{Timeout: callWithin}).DialContext(c.ctx, "tcp", servers[(c.next-1)%len(servers)])
	if err != nil {
		return err
	}
	context.AfterFunc(c.ctx, func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(callWithin))
	conn.Write(jute.AppendHello(nil, zookeeper.Hello{Timeout: int32(callerIdle.Milliseconds())})) // an error shows below
	reader := bufio.NewReader(conn)
	if _, err := jute.ReadPacket(reader, jute.PacketMost); err != nil { // the Welcome
		conn.Close()
		return err
	}
	c.conn, c.reader, c.read = conn, reader, nil
	return nil
}

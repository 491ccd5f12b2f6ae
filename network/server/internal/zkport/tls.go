package zkport

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"

	"quorumlab/network/tcp"
)

// startTLS carries out the TLS handshake. From then on, c.conn and c.reader use TLS.
func (c *connection) startTLS() error {
	records := &recordConn{Conn: c.socket, reader: io.LimitReader(c.reader, tcp.MaxTLSHandshakeBytes), owner: c}
	unlimited := c.reader
	tlsConn := tls.Server(records, c.port.config.TLS)
	c.conn, c.reader = tlsConn, bufio.NewReaderSize(tlsConn, c.reader.Size())
	c.port.stats.tlsHandshakes.Add(1)
	err := tlsConn.Handshake()
	c.port.stats.tlsHandshakes.Add(-1)
	records.reader = unlimited
	records.isEstablished = true
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	c.port.releaseHandshake(c)
	return err
}

// recordsPerTurn is how many TLS records a client with a session may send for each pass of the throttle.
// Back-pressure limits only requests, but a record may as well be an update of the keys, which costs more.
const recordsPerTurn = 32

// recordConn is the connection below TLS. It throttles the input for which the node does not set the pace.
type recordConn struct {
	net.Conn
	// reader has already buffered the first bytes.
	reader io.Reader
	owner  *connection
	// isEstablished is true once the handshake has ended.
	isEstablished bool
	// header[:headerBytes] is what has arrived of the next record's header, which ends with the body's length.
	header      [5]byte
	headerBytes int
	// missingBytes is what has yet to arrive of the current record's body.
	missingBytes int
	// records is the number of records for which no turn has been taken.
	records int
}

// Read implements net.Conn.
func (r *recordConn) Read(into []byte) (int, error) {
	n, err := r.reader.Read(into)
	if n == 0 {
		return 0, err
	}
	r.countRecords(into[:n])
	if err := r.awaitTurns(); err != nil {
		return 0, err
	}
	if !r.isEstablished {
		for _, displaced := range r.owner.port.chargeHandshake(r.owner, n) {
			displaced.close(errConnectionLimit)
		}
	}
	return n, err
}

// countRecords counts the headers that end in the next bytes of the stream.
func (r *recordConn) countRecords(bytes []byte) {
	for len(bytes) > r.missingBytes {
		bytes = bytes[r.missingBytes:]
		r.missingBytes = 0
		copied := copy(r.header[r.headerBytes:], bytes)
		bytes = bytes[copied:]
		r.headerBytes += copied
		if r.headerBytes == len(r.header) {
			r.missingBytes = int(binary.BigEndian.Uint16(r.header[3:]))
			r.headerBytes = 0
			r.records++
		}
	}
	r.missingBytes -= len(bytes)
}

// awaitTurns waits until the input that has just been read may be handled.
func (r *recordConn) awaitTurns() error {
	c := r.owner
	if !c.isPromoted {
		r.records = 0
		return c.port.loginThrottle.Pass(c.address, c.closed)
	}
	for ; r.records >= recordsPerTurn; r.records -= recordsPerTurn {
		if err := c.port.recordThrottle.Pass(c.address, c.closed); err != nil {
			return err
		}
	}
	return nil
}

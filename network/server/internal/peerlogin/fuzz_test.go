package peerlogin

import (
	"bytes"
	"context"
	"net"
	"testing"

	"quorumlab/network/server/internal/digestmd5"
)

// scriptedConn has fixed input, and discards its output.
type scriptedConn struct {
	net.Conn
	in *bytes.Reader
}

func (c scriptedConn) Read(b []byte) (int, error) { return c.in.Read(b) }
func (scriptedConn) Write(b []byte) (int, error)  { return len(b), nil }

// FuzzUnauthenticated: a peer without the password passes no data at either end, and little of its input is read.
func FuzzUnauthenticated(f *testing.F) {
	challenge := digestmd5.Challenge("nonce")
	replayed, rspauth, _ := digestmd5.Respond(challenge, "ann", "right", "cnonce")
	f.Add(magic + string(encodeToken(replayed)) + "data")
	f.Add(string(encodeToken(challenge)) + string(encodeToken(rspauth)) + "data")
	f.Add(magic + string(encodeToken(string(make([]byte, 9000)))))
	f.Fuzz(func(t *testing.T, said string) {
		toAcceptor, toDialer := scriptedConn{in: bytes.NewReader([]byte(said))}, scriptedConn{in: bytes.NewReader([]byte(said))}
		accepted, _ := Listener(pipeListener{end: toAcceptor}, 1, Users{Passwords: map[string]string{"ann": "right"}}, true).Accept()
		dialed, _ := Dialer(func(context.Context, string) (net.Conn, error) { return toDialer, nil }, WithPassword("ann", "right"))(t.Context(), "")
		for conn, in := range map[net.Conn]*bytes.Reader{accepted: toAcceptor.in, dialed: toDialer.in} {
			n, err := conn.Read(make([]byte, 1))
			if read := len(said) - in.Len(); n > 0 || err == nil || read > 2*(2+digestmd5.MaxTokenBytes) {
				t.Fatalf("%d bytes pass after %d were read: %v", n, read, err)
			}
		}
	})
}

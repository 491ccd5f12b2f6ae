package peerlogin

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/network/tcp"
)

// pipeListener accepts one end of a pipe.
type pipeListener struct {
	net.Listener
	end net.Conn
}

func (l pipeListener) Accept() (net.Conn, error) { return l.end, nil }

func TestThrottleIsFoundBelowTheLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, far := net.Pipe()
		accepted, _ := Listener(tcp.ThrottleListener(pipeListener{end: far}), 1, Users{}, true).Accept()
		isFound := false
		tcp.AfterClose(accepted, func() { isFound = true })
		accepted.Close()
		if synctest.Wait(); !isFound {
			t.Error("package tcp does not see its own layer, so it could not exempt a peer from the throttle")
		}
	})
}

func TestAcceptorReadsNothingAfterAFailedLogin(t *testing.T) {
	for password, want := range map[string]string{"right": "data", "wrong": ""} {
		near, far := net.Pipe()
		go func() {
			logIn(near, 1, "ann", password) // An intruder ignores the result.
			io.WriteString(near, "data")
			near.Close()
		}()
		accepted, _ := Listener(pipeListener{end: far}, 1, Users{Passwords: map[string]string{"ann": "right"}}, true).Accept()
		if got, _ := io.ReadAll(accepted); string(got) != want {
			t.Errorf("with the %s password, %q arrives", password, got)
		}
		far.Close()
	}
}

func TestLoginCountsOnlyAtItsNode(t *testing.T) {
	for cnonce, want := range map[string]string{digestmd5.PeerNonce("1"): "data", digestmd5.PeerNonce("3"): "", "NAMES-NO-NODE": ""} {
		near, far := net.Pipe()
		go func() {
			challenge, _ := exchange(near, []byte(magic))
			response, _, _ := digestmd5.Respond(challenge, "ann", "right", cnonce)
			if rspauth, _ := exchange(near, encodeToken(response)); (rspauth == "") != (want == "") {
				t.Errorf("the nonce %s is answered with %q", cnonce, rspauth)
			}
			io.WriteString(near, "data")
			near.Close()
		}()
		accepted, _ := Listener(pipeListener{end: far}, 1, Users{Passwords: map[string]string{"ann": "right"}}, true).Accept()
		if got, _ := io.ReadAll(accepted); string(got) != want {
			t.Errorf("with the nonce %s, %q arrives", cnonce, got)
		}
		far.Close()
	}
}

func TestDialerWritesNothingToAnImpostor(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		io.ReadFull(far, make([]byte, len(magic)))
		exchange(far, encodeToken(digestmd5.Challenge("nonce")))
		far.Write(encodeToken("rspauth=guess"))
		io.Copy(io.Discard, far)
	}()
	dialed, _ := Dialer(func(context.Context, string) (net.Conn, error) { return near, nil }, WithPassword("ann", "right"))(t.Context(), "")
	if _, err := io.WriteString(dialed, "data"); err == nil {
		t.Error("an acceptor without the password gets data")
	}
}

//go:build unix

package server

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

// resolveTo returns a resolver that gives every name the same addresses.
func resolveTo(ips ...string) func(string) ([]string, error) {
	return func(string) ([]string, error) { return ips, nil }
}

func TestNoAddressOfAHostNameIsLeftToOthers(t *testing.T) {
	const foreign = "192.0.2.1"
	second := "::1"
	if probe, err := net.Listen("tcp", "[::1]:0"); err == nil {
		probe.Close()
	} else {
		second = "127.0.0.2"
	}
	listener, err := listenAtEveryIP("name:0", resolveTo(second, foreign, "127.0.0.1", second))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	for _, ip := range []string{"127.0.0.1", second} {
		dialed, err := net.Dial("tcp", net.JoinHostPort(ip, port))
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		accepted.Close()
		dialed.Close()
	}
	listener.(*multiListener).listeners[0].Close() // Now only the second address is taken.
	if _, err := listenAtEveryIP("name:"+port, resolveTo("127.0.0.1", second)); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("with one address taken, the error is %v", err)
	}
	if _, err := listenAtEveryIP("name:0", resolveTo(foreign)); !errors.Is(err, syscall.EADDRNOTAVAIL) {
		t.Errorf("without an address of this machine, the error is %v", err)
	}
}

// listenerAt is a listener of which only the address is known.
type listenerAt struct {
	net.Listener
	ip string
}

func (l listenerAt) Addr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(l.ip)} }

func TestOnePublicAddressMakesAListenerPublic(t *testing.T) {
	for ip, want := range map[string]bool{"::1": true, "192.0.2.1": false} {
		joined := &multiListener{listeners: []net.Listener{listenerAt{ip: "127.0.0.1"}, listenerAt{ip: ip}}}
		if got := listensOnLoopback(joined); got != want {
			t.Errorf("beside %s, only this machine can reach the listener: %t", ip, got)
		}
	}
}

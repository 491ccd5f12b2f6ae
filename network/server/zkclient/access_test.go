package zkclient_test

import (
	"bufio"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// A client whose login is rejected must not reconnect forever.
func TestRejectedLoginClosesTheClient(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		reader := bufio.NewReader(conn)
		jute.ReadPacket(reader, 1<<20)
		conn.Write(jute.AppendConnectResponse(nil, zookeeper.ConnectResponse{Session: 1, Timeout: 60_000}, false))
		packet, _ := jute.ReadPacket(reader, 1<<20)
		login, _ := jute.DecodeRequest(packet)
		conn.Write(jute.AppendResponse(nil, &zookeeper.Response{Xid: login.Xid, Result: tree.Result{Code: tree.AuthFailed}}))
	}()
	client := zkclient.Connect(t.Context(), zkclient.Options{
		Servers: func() []string { return []string{listener.Addr().String()} }, SessionTimeout: time.Minute, Access: zkclient.Access{Login: "ann:secret"},
	})
	defer client.Close()
	if _, err := client.Children(t.Context(), "/"); !errors.Is(err, zkclient.Error{Code: tree.AuthFailed}) {
		t.Errorf("the error is %v", err)
	}
}

func TestParseACL(t *testing.T) {
	// The digest is that of super:test in ZooKeeper's own tests.
	acl, err := zkclient.ParseACL("digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=:cdrwa,ip:::1:rw")
	want := append(zkclient.UserACL("super:test"), tree.ACL{Permissions: tree.Read | tree.Write, Identity: tree.Identity{Scheme: "ip", ID: "::1"}})
	if err != nil || !slices.Equal(acl, want) {
		t.Errorf("got %v and %v, want %v", acl, err, want)
	}
	for _, text := range []string{"open", "world:anyone", "world:anyone:", ":anyone:r", "world:anyone:x", "auth::r,"} {
		if _, err := zkclient.ParseACL(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

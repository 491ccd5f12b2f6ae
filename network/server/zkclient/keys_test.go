package zkclient_test

import (
	"bufio"
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// serveCodes plays a server that answers one Multi after another with the given codes. For a nil code it
// closes the connection instead of answering.
func serveCodes(listener net.Listener, codes []*tree.Code) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		reader := bufio.NewReader(conn)
		jute.ReadPacket(reader, 1<<20)
		conn.Write(jute.AppendConnectResponse(nil, zookeeper.ConnectResponse{Session: 1, Timeout: 60_000}, false))
		for len(codes) > 0 {
			packet, _ := jute.ReadPacket(reader, 1<<20)
			request, err := jute.DecodeRequest(packet)
			code := codes[0]
			if codes = codes[1:]; err != nil || code == nil {
				break
			}
			result := tree.Result{Op: tree.Multi, Parts: []tree.Result{{Op: tree.Delete, Code: *code}}}
			conn.Write(jute.AppendResponse(nil, &zookeeper.Response{Xid: request.Xid, Zxid: 1, Result: result}))
		}
		conn.Close()
	}
}

// A conflict after an unanswered attempt may have been caused by that attempt, so the outcome is unknown.
func TestWriteAllReportsWhatItKnows(t *testing.T) {
	ok, badVersion, noAuth := new(tree.OK), new(tree.BadVersion), new(tree.NoAuth)
	for name, test := range map[string]struct {
		codes    []*tree.Code
		conflict bool
		err      error
	}{
		"success":              {[]*tree.Code{ok}, false, nil},
		"conflict":             {[]*tree.Code{badVersion}, true, nil},
		"rejected":             {[]*tree.Code{noAuth}, false, zkclient.Error{Code: tree.NoAuth}},
		"lost, then success":   {[]*tree.Code{nil, ok}, false, nil},
		"lost, then conflict":  {[]*tree.Code{nil, badVersion}, false, tcp.ErrUnknown},
		"lost, then rejection": {[]*tree.Code{nil, noAuth}, false, tcp.ErrUnknown},
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go serveCodes(listener, test.codes)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		client := zkclient.Connect(ctx, zkclient.Options{
			Servers: func() []string { return []string{listener.Addr().String()} }, SessionTimeout: time.Minute, ReconnectDelay: time.Millisecond,
		})
		conflict, err := client.WriteAll(ctx, tree.Operation{Op: tree.Multi, Parts: []tree.Operation{{Op: tree.Delete, Path: "/a"}}})
		if conflict != test.conflict || !errors.Is(err, test.err) {
			t.Errorf("%s: conflict %v and error %v, want %v and %v", name, conflict, err, test.conflict, test.err)
		}
		client.Close()
		cancel()
		listener.Close()
	}
}

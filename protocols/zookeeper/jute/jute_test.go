package jute

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

var open = []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "world", ID: "anyone"}}}

func sampleRequests() []zookeeper.Request {
	create := tree.Operation{Op: tree.Create, Path: "/a", Data: "x", ACL: open, Flags: tree.Ephemeral}
	return []zookeeper.Request{
		{Xid: 1, Operation: create},
		{Xid: 2, Operation: tree.Operation{Op: tree.CreateTTL, Path: "/é", NoData: true, ACL: open, Flags: tree.WithTTL, TTL: 5000}},
		{Xid: 3, Operation: tree.Operation{Op: tree.Delete, Path: "/a", Version: -1}},
		{Xid: 4, Operation: tree.Operation{Op: tree.GetData, Path: "/a"}, Watch: true},
		{Xid: 5, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: "", Version: 7}},
		{Xid: 6, Operation: tree.Operation{Op: tree.SetACL, Path: "/a", ACL: open, Version: 7}},
		{Xid: 7, Operation: tree.Operation{Op: tree.Multi, Parts: []tree.Operation{create, {Op: tree.Check, Path: "/", Version: 3}}}},
		{Xid: 8, Operation: tree.Operation{Op: tree.MultiRead, Parts: []tree.Operation{{Op: tree.GetChildren, Path: "/"}}}},
		{Xid: -4, Operation: tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: "ann:😀"}}}},
		{Xid: -8, Operation: tree.Operation{Op: zookeeper.SetWatches2}, WatchRequest: zookeeper.WatchRequest{RelativeZxid: 9, Data: []string{"/a"}, Recursive: []string{"/", "/b"}}},
		{Xid: 9, Operation: tree.Operation{Op: zookeeper.AddWatch}, WatchRequest: zookeeper.WatchRequest{Path: "/a", Kind: 1}},
		{Xid: -2, Operation: tree.Operation{Op: zookeeper.Ping}},
		{Xid: 11, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: zookeeper.ReconfigRequest{Joining: "server.4=a:1:2;3", Leaving: "3", FromVersion: -1}},
		{Xid: 10, Operation: tree.Operation{Op: tree.CloseSession}},
	}
}

func sampleResponses() []zookeeper.Response {
	stat := tree.Stat{Czxid: 1, Mzxid: 2, Ctime: 3, Mtime: 4, Version: 5, Cversion: 6, Aversion: 7, EphemeralOwner: -8, DataLength: 9, NumChildren: 10, Pzxid: 11}
	results := []tree.Result{
		{Op: tree.Create, Path: "/a0000000001"},
		{Op: tree.Create, Code: tree.NodeExists},
		{Op: tree.CreateTTL, Path: "/a", Stat: stat},
		{Op: tree.GetData, NoData: true, Stat: stat},
		{Op: tree.GetData, Data: "x", Stat: stat},
		{Op: tree.Reconfigure, Data: "version=1", Stat: stat},
		{Op: tree.GetACL, ACL: open, Stat: stat},
		{Op: tree.GetChildrenStat, Children: []string{"a", "b"}, Stat: stat},
		{Op: tree.Multi, Parts: []tree.Result{{Op: tree.CreateStat, Path: "/a", Stat: stat}, {Op: tree.Delete}, {Op: tree.SetData, Stat: stat}}},
		{Op: tree.Multi, Parts: []tree.Result{{Op: noOp}, {Op: noOp, Code: tree.NoNode}, {Op: noOp, Code: tree.RuntimeInconsistency}}},
		{Op: tree.MultiRead, Parts: []tree.Result{{Op: tree.GetData, Data: "x", Stat: stat}, {Op: noOp, Code: tree.NoNode}}},
		{Op: tree.WhoAmI, Identities: []tree.Identity{{Scheme: "ip", ID: "127.0.0.1"}}},
		{Op: tree.CountChildren, Count: 7},
		{Op: zookeeper.AddWatch},
		{Op: zookeeper.Ping},
	}
	list := make([]zookeeper.Response, len(results))
	for i := range results {
		list[i] = zookeeper.Response{Xid: int32(i), Zxid: 100, Result: results[i]}
	}
	return list
}

// TestRoundTrip checks that decoding an encoded message gives the same message.
func TestRoundTrip(t *testing.T) {
	for _, request := range sampleRequests() {
		got, err := DecodeRequest(AppendRequest(nil, &request)[4:])
		if err != nil || !reflect.DeepEqual(got, request) {
			t.Errorf("%+v came as %+v, %v", request, got, err)
		}
	}
	for _, answer := range sampleResponses() {
		packet := AppendResponse(nil, &answer)[4:]
		got, err := DecodeResponse(packet, answer.Result.Op)
		if err != nil || IsEvent(packet) || !reflect.DeepEqual(got, answer) {
			t.Errorf("%+v came as %+v, %v", answer, got, err)
		}
	}
	event := zookeeper.WatchEvent{Zxid: 3, Change: tree.Change{Kind: tree.Deleted, Path: "/a"}}
	packet := AppendEvent(nil, event)[4:]
	if got, err := DecodeEvent(packet); err != nil || !IsEvent(packet) || !reflect.DeepEqual(got, event) {
		t.Errorf("%+v came as %+v, %v", event, got, err)
	}
}

// TestHandshake checks that the read-only flag is omitted for a client that does not send it.
func TestHandshake(t *testing.T) {
	hello := zookeeper.ConnectRequest{LastZxid: 1, Timeout: 2, Session: 3, Password: "0123456789abcdef"}
	packet := AppendConnectRequest(nil, hello)[4:]
	for _, omitsReadOnly := range []bool{false, true} {
		if omitsReadOnly {
			packet = packet[:len(packet)-1]
		}
		if got, old, err := DecodeConnectRequest(packet); err != nil || old != omitsReadOnly || !reflect.DeepEqual(got, hello) {
			t.Errorf("%+v came as %+v, %v, %v", hello, got, old, err)
		}
		for _, welcome := range []zookeeper.ConnectResponse{{Timeout: 1, Session: 2, Password: "0123456789abcdef"}, {}} {
			answer := AppendConnectResponse(nil, welcome, omitsReadOnly)[4:]
			if got, err := DecodeConnectResponse(answer); err != nil || got != welcome {
				t.Errorf("%+v came as %+v, %v", welcome, got, err)
			}
			if want := map[bool]int{false: 37, true: 36}[omitsReadOnly]; len(answer) != want {
				t.Errorf("the answer has %d bytes, want %d", len(answer), want)
			}
		}
	}
}

// TestMalformed checks that truncated packets are errors, and that large length fields allocate no
// memory.
func TestMalformed(t *testing.T) {
	for _, request := range sampleRequests() {
		packet := AppendRequest(nil, &request)[4:]
		for length := range packet {
			got, err := DecodeRequest(packet[:length])
			if err == nil || length >= 8 && (got.Xid != request.Xid || got.Operation.Op != request.Operation.Op) {
				t.Fatalf("%d bytes of %+v are %+v, %v", length, request, got, err)
			}
		}
	}
	for _, c := range []struct{ packet, want string }{
		{"\x00\x00\x00\x01\x00\x00\x00\x04\x7f\xff\xff\xff/a", "operation 4: at byte 12: a text of 2147483647 bytes, and only 2 are left"},
		{"\x00\x00\x00\x01\x00\x00\x00\x04\xff\xff\xff\xfe/a", "operation 4: at byte 12: a length of -2"},
		{"\x00\x00\x00\x01\x00\x00\x00\x07\x00\x00\x00\x01/\x7f\xff\xff\xff", "operation 7: at byte 17: a list of 2147483647, and only 0 bytes are left"},
		{"\x00\x00\x00\x01\x00\x00\x00\x0e\x00\x00\x00\x0e\x00\x00\x00\x00\x00", "operation 14: at byte 17: operation 14 as a part"},
	} {
		if _, err := DecodeRequest([]byte(c.packet)); err == nil || err.Error() != c.want {
			t.Errorf("%q is %v, want %s", c.packet, err, c.want)
		}
	}
}

// TestNull checks that a null string is decoded as "" where ZooKeeper accepts it, and is an error
// elsewhere.
func TestNull(t *testing.T) {
	for _, c := range []struct {
		op    tree.Op
		rest  string // after the path
		taken bool
	}{
		{tree.GetEphemerals, "", true},
		{tree.SetData, "\x00\x00\x00\x00\x00\x00\x00\x00", true},
		{tree.SetACL, "\x00\x00\x00\x01\x00\x00\x00\x1f\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00", true},
		{zookeeper.RemoveWatches, "\x00\x00\x00\x01", true},
		{zookeeper.AddWatch, "\x00\x00\x00\x01", false},
		{tree.Delete, "\x00\x00\x00\x00", false},
		{tree.GetData, "\x00", false},
	} {
		if _, err := DecodeRequest([]byte("\x00\x00\x00\x01\x00\x00\x00" + string(rune(c.op)) + "\xff\xff\xff\xff" + c.rest)); (err == nil) != c.taken {
			t.Errorf("null as the path of operation %d: %v", c.op, err)
		}
	}
}

// TestText checks that strings are encoded as in Java, and that invalid bytes are replaced.
func TestText(t *testing.T) {
	path := func(text string) string {
		c := newEncoder(nil)
		c.text(&text)
		return string(c.out[8:])
	}
	if got, want := path("/é😀€"), "/\xc3\xa9\xed\xa0\xbd\xed\xb8\x80\xe2\x82\xac"; got != want {
		t.Errorf("sent %q, want %q", got, want)
	}
	for sent, want := range map[string]string{
		"\xed\xa0\xbd\xed\xb8\x80": "😀", "😀": "😀", "a\xffb": "a\ufffdb", "\xed\xa0\xbd": "\ufffd", "\xed\xb8\x80\xed\xa0\xbdx": "\ufffd\ufffdx",
	} {
		if got := DecodeString(sent); got != want {
			t.Errorf("%q is %q, want %q", sent, got, want)
		}
	}
}

// TestServersOperations checks that a client cannot request the opcodes that are reserved for
// servers.
func TestServersOperations(t *testing.T) {
	for _, op := range []tree.Op{tree.CreateSession, tree.ReopenSession, tree.ExpireSession, tree.DeleteContainer, 0, 77} {
		request := zookeeper.Request{Xid: 5, Operation: tree.Operation{Op: op, Path: "/a", Session: 7}}
		if got, err := DecodeRequest(AppendRequest(nil, &request)[4:]); err != nil || got.Operation.Op != 0 || got.Xid != 5 {
			t.Errorf("operation %d is %+v, %v", op, got, err)
		}
	}
}

// FuzzCall checks that any request is either rejected or unchanged by encoding and decoding it
// again.
func FuzzCall(f *testing.F) {
	for _, request := range sampleRequests() {
		f.Add(AppendRequest(nil, &request)[4:])
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		request, err := DecodeRequest(packet)
		if err != nil {
			return
		}
		again, err := DecodeRequest(AppendRequest(nil, &request)[4:])
		if err != nil || !reflect.DeepEqual(again, request) {
			t.Fatalf("%+v came as %+v, %v", request, again, err)
		}
	})
}

// FuzzReply checks that any response or watch event is either rejected or unchanged by encoding and
// decoding it again.
func FuzzReply(f *testing.F) {
	for _, answer := range sampleResponses() {
		f.Add(AppendResponse(nil, &answer)[4:], int32(answer.Result.Op))
	}
	f.Add(AppendEvent(nil, zookeeper.WatchEvent{Change: tree.Change{Kind: tree.Created, Path: "/a"}})[4:], int32(0))
	f.Fuzz(func(t *testing.T, packet []byte, op int32) {
		if event, err := DecodeEvent(packet); err == nil && IsEvent(packet) {
			if sent := AppendEvent(nil, event)[4:]; len(sent) != 28+len(EncodeString(event.Change.Path)) {
				t.Fatalf("%+v is sent as %q", event, sent)
			}
			return
		}
		answer, err := DecodeResponse(packet, tree.Op(op))
		if err != nil {
			return
		}
		sent := AppendResponse(nil, &answer)
		again, err := DecodeResponse(sent[4:], tree.Op(op))
		if err != nil || !bytes.Equal(AppendResponse(nil, &again), sent) {
			t.Fatalf("%+v came as %+v, %v", answer, again, err)
		}
	})
}

// FuzzHello checks that any ConnectRequest is either rejected or unchanged by encoding and decoding
// it again.
func FuzzHello(f *testing.F) {
	f.Add(AppendConnectRequest(nil, zookeeper.ConnectRequest{Timeout: 2, Session: 3, Password: strings.Repeat("x", 16)})[4:])
	f.Fuzz(func(t *testing.T, packet []byte) {
		hello, _, err := DecodeConnectRequest(packet)
		if err != nil {
			return
		}
		if again, _, err := DecodeConnectRequest(AppendConnectRequest(nil, hello)[4:]); err != nil || !reflect.DeepEqual(again, hello) {
			t.Fatalf("%+v came as %+v, %v", hello, again, err)
		}
	})
}

func BenchmarkCall(b *testing.B) {
	packet := AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/bench/a1", Data: strings.Repeat("x", 100)}})[4:]
	b.ReportAllocs()
	for b.Loop() {
		if _, err := DecodeRequest(packet); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkAnswer(b *testing.B) {
	answer := zookeeper.Response{Xid: 1, Result: tree.Result{Op: tree.GetData, Data: strings.Repeat("x", 100)}}
	var out []byte
	b.ReportAllocs()
	for b.Loop() {
		out = AppendResponse(out[:0], &answer)
	}
}

// TestReadPacket checks that ReadPacket returns one packet at a time, and rejects packets above the
// limit.
func TestReadPacket(t *testing.T) {
	var stream []byte
	sizes := []int{0, 5, 100, 5000, 3}
	for _, size := range sizes {
		stream = binary.BigEndian.AppendUint32(stream, uint32(size))
		stream = append(stream, strings.Repeat("x", size)...)
	}
	r := bufio.NewReaderSize(bytes.NewReader(append(stream, "\x00\x00\x13\x89abc"...)), 64)
	for _, size := range sizes {
		if packet, err := ReadPacket(r, 5000); err != nil || string(packet) != strings.Repeat("x", size) {
			t.Fatalf("%q, %v for %d bytes", packet, err, size)
		}
	}
	if HasPacket(r) {
		t.Error("half a packet is there")
	}
	if _, err := ReadPacket(r, 5001); !errors.Is(err, io.EOF) {
		t.Errorf("half a packet is %v", err)
	}
	for _, length := range []string{"\x00\x00\x13\x89", "\xff\xff\xff\xff"} {
		if _, err := ReadPacket(bufio.NewReader(strings.NewReader(length)), 5000); err == nil || !strings.Contains(err.Error(), "at most 5000") {
			t.Errorf("a length of %x is %v", length, err)
		}
	}
}

// TestRealPackets checks that packets recorded from ZooKeeper and its clients are decoded, and
// encoded to the same bytes.
func TestRealPackets(t *testing.T) {
	recorded, err := os.ReadFile("testdata/dialogue.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(recorded)) {
		kind, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if kind == "#" {
			continue
		}
		packet, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if sent, err := reencode(kind, packet); err != nil || !bytes.Equal(sent[4:], packet) {
			t.Errorf("%s\n%x would be sent as\n%x, %v", kind, packet, sent, err)
		}
	}
}

// reencode decodes a recorded packet and returns this package's encoding of the result.
func reencode(kind string, packet []byte) ([]byte, error) {
	switch kind {
	case "hello":
		hello, omitsReadOnly, err := DecodeConnectRequest(packet)
		sent := AppendConnectRequest(nil, hello)
		if omitsReadOnly {
			sent = sent[:len(sent)-1]
		}
		return sent, err
	case "welcome":
		welcome, err := DecodeConnectResponse(packet)
		return AppendConnectResponse(nil, welcome, len(packet) == 36), err
	case "call":
		request, err := DecodeRequest(packet)
		return AppendRequest(nil, &request), err
	}
	if kind == "event" {
		event, err := DecodeEvent(packet)
		return AppendEvent(nil, event), err
	}
	op, err := strconv.Atoi(kind)
	if err != nil {
		return nil, err
	}
	answer, err := DecodeResponse(packet, tree.Op(op))
	return AppendResponse(nil, &answer), err
}

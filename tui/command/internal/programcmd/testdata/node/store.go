package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"os"
	"sync"
	"time"

	"quorumlab/network/wasi/wasidisk"
	"quorumlab/network/wasi/wasinet"
)

// With a disk and streams, the nodes serve lin-kv by themselves: each sends its requests to n0, on a
// new connection, and n0 rewrites a file at every change. The setting `bug` leaves out a safeguard.

var (
	hasDisk   bool
	bug       any
	storeLock sync.Mutex
	registers = body{}
)

func openStore() {
	if _, err := os.Stat("/data"); err != nil {
		return
	}
	if hasDisk = true; self != "n0" {
		return
	}
	if text, err := os.ReadFile("/data/store/state"); !errors.Is(err, fs.ErrNotExist) {
		must(json.Unmarshal(text, &registers))
	}
	listener, err := wasinet.Listen(":7000")
	must(err)
	go func() {
		// The last process may have left changes that are visible but not durable.
		must(os.MkdirAll("/data/store", 0o777))
		syncFolder("/data")
		syncFolder("/data/store")
		for {
			conn, err := listener.Accept()
			must(err)
			go serve(conn)
		}
	}()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func forward(request body) (reply body) {
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	conn, err := wasinet.Dial(ctx, "n0:7000")
	if err != nil {
		return body{"type": "error", "code": 11, "text": err.Error()}
	}
	defer conn.Close()
	must(conn.SetDeadline(time.Now().Add(400 * time.Millisecond)))
	json.NewEncoder(conn).Encode(request)
	conn.(interface{ CloseWrite() error }).CloseWrite()
	text, err := io.ReadAll(conn)
	if err != nil || json.Unmarshal(text, &reply) != nil {
		return body{"type": "error", "code": 0, "text": fmt.Sprint(err)}
	}
	return reply
}

func serve(conn net.Conn) {
	var request body
	if text, _ := io.ReadAll(conn); json.Unmarshal(text, &request) != nil {
		conn.Close()
		return
	}
	storeLock.Lock()
	defer storeLock.Unlock()
	key, reply := fmt.Sprint(request["key"]), body{}
	switch value := registers[key]; {
	case request["type"] == "write":
		save(key, request["value"])
	case value == nil:
		reply = body{"type": "error", "code": 20}
	case request["type"] == "read":
		reply["value"] = value
	case value != request["from"]:
		reply = body{"type": "error", "code": 22}
	default:
		save(key, request["to"])
	}
	json.NewEncoder(conn).Encode(reply)
	conn.Close()
}

func save(key string, value any) {
	registers[key] = value
	file, err := os.Create("/data/store/new")
	must(err)
	defer file.Close()
	must(json.NewEncoder(file).Encode(registers))
	if bug != "no-file-sync" {
		if err := file.Sync(); bug != "ignores-errors" {
			must(err)
		} else if err != nil {
			return
		}
	}
	must(os.Rename("/data/store/new", "/data/store/state"))
	switch bug {
	case "no-folder-sync":
	case "early-reply":
		go syncFolder("/data/store")
	default:
		syncFolder("/data/store")
	}
}

func syncFolder(path string) {
	folder, err := os.Open(path)
	must(err)
	defer folder.Close()
	must(wasidisk.Sync(folder))
}

// useFiles makes the calls that the store does not, and reports their results.
func useFiles() string {
	must(os.MkdirAll("/data/a/b", 0o777))
	for i := range 300 { // The listing takes several calls.
		must(os.WriteFile(fmt.Sprint("/data/a/b/file", i), nil, 0o666))
	}
	entries, err := os.ReadDir("/data/a/b")
	must(err)
	file, err := os.OpenFile("/data/a/f", os.O_RDWR|os.O_CREATE|os.O_EXCL|os.O_SYNC, 0o666)
	must(err)
	file.WriteString("hello world")
	file.WriteAt([]byte("J"), 0)
	file.Seek(-5, io.SeekEnd)
	file.WriteString("there!")
	file.Truncate(11)
	part := make([]byte, 3)
	file.ReadAt(part, 6)
	appender, err := os.OpenFile("/data/a/f", os.O_WRONLY|os.O_APPEND, 0)
	must(err)
	appender.WriteString("?")
	info, err := file.Stat()
	must(err)
	text, err := os.ReadFile("/data/a/f")
	must(err)
	notEmpty := os.Remove("/data/a")
	must(os.RemoveAll("/data/a"))
	_, gone := os.Stat("/data/a")
	return fmt.Sprintf("%d %s %d %s; %v; %v", len(entries), part, info.Size(), text, notEmpty, gone)
}

// useStreams sends more than a connection can buffer, and provokes the common errors.
func useStreams() string {
	listener, err := wasinet.Listen(":0")
	must(err)
	conn, err := wasinet.Dial(context.Background(), listener.Addr().String())
	must(err)
	peer, err := listener.Accept()
	must(err)
	conn.SetWriteDeadline(time.Now().Add(10 * time.Millisecond))
	buffered, timeout := conn.Write(make([]byte, 1<<20))
	conn.SetWriteDeadline(time.Time{})
	go func() {
		conn.Write(make([]byte, 1<<20-buffered))
		conn.Close()
		listener.Close()
	}()
	total, err := io.Copy(io.Discard, peer)
	must(err)
	_, closed := listener.Accept()
	_, refused := wasinet.Dial(context.Background(), "n1:1")
	return fmt.Sprintf("%d %d %v %v; %v", buffered, total, os.IsTimeout(timeout), errors.Is(closed, net.ErrClosed), refused)
}

// Node is a foreign node for the tests, written as people write them: with a goroutine for each
// message, sleeps, random numbers and a log file. Its broadcast is subtly wrong: it gives up on a
// peer after three attempts. Some requests make it misbehave.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"time"
)

type (
	body    = map[string]any
	message struct {
		Src  string `json:"src"`
		Dest string `json:"dest"`
		Body body   `json:"body"`
	}
)

// WebAssembly has one thread, and goroutines switch only when they wait, so there are no locks.
var (
	self    string
	peers   []any
	seen    = map[any]bool{}
	waiting = map[any]chan body{}
	ids     float64
	hoard   [][]byte
)

func main() {
	file, err := os.Create("/tmp/node.log")
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var m message
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			log.Fatal(err)
		}
		fmt.Fprintln(file, "got", m.Body["type"])
		if caller := waiting[m.Body["in_reply_to"]]; caller != nil {
			caller <- m.Body
			continue
		}
		go func() {
			reply := handle(m.Body)
			if reply["type"] == nil {
				reply["type"] = fmt.Sprint(m.Body["type"], "_ok")
			}
			reply["in_reply_to"] = m.Body["msg_id"]
			send(m.Src, reply)
		}()
	}
}

func send(to string, b body) { json.NewEncoder(os.Stdout).Encode(message{self, to, b}) }

// call returns the reply, or an indefinite error after 100 ms.
func call(to string, b body) body {
	ids++
	b["msg_id"], waiting[ids] = ids, make(chan body, 8)
	send(to, b)
	select {
	case reply := <-waiting[ids]:
		return reply
	case <-time.After(100 * time.Millisecond):
		return body{"type": "error", "code": 0}
	}
}

func handle(b body) body {
	switch b["type"] {
	case "init":
		self = b["node_id"].(string)
		settings, _ := b["settings"].(body)
		bug = settings["bug"]
		openStore()
	case "files":
		return body{"result": useFiles()}
	case "streams":
		return body{"result": useStreams()}
	case "topology":
		peers = b["topology"].(body)[self].([]any)
	case "generate":
		return body{"id": fmt.Sprint(rand.Uint64())}
	case "broadcast":
		broadcast(b["message"])
	case "read", "write", "cas":
		if hasDisk {
			return forward(b)
		}
		if b["key"] != nil {
			return call("lin-kv", maps.Clone(b))
		}
		var all []any
		for value := range seen { // in an order that only the seed decides
			all = append(all, value)
		}
		return body{"messages": all}
	case "nap":
		time.Sleep(1500 * time.Millisecond)
		return body{"at": time.Now().UTC().Format("2006-01-02 15:04:05.0")}
	default:
		misbehave(b["type"])
	}
	return body{}
}

func broadcast(value any) {
	if seen[value] {
		return
	}
	seen[value] = true
	for _, peer := range peers {
		go func() {
			for range 3 {
				if call(peer.(string), body{"type": "broadcast", "message": value})["type"] != "error" {
					return
				}
			}
		}()
	}
}

func misbehave(how any) {
	for {
		switch how {
		case "flood":
			os.Stdout.Write(make([]byte, 1<<20))
		case "grow":
			hoard = append(hoard, make([]byte, 100<<20))
		case "chat":
			fmt.Println("hello")
			return
		case "crash":
			panic("no such luck")
		default:
			log.Fatalf("no handler for %v", how)
		}
	}
}

package tcp_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// listener is a client that keeps what it is sent.
type listener struct {
	waiting []protocols.Message
	heard   chan []protocols.Message
}

func (l *listener) Send(message protocols.Message) bool {
	l.waiting = append(l.waiting, message)
	return len(l.waiting) == 1
}

func (l *listener) Flush() {
	l.heard <- l.waiting
	l.waiting = nil
}

// A client is a peer of the node, and what a batch of steps sends it comes together.
func TestClientIsAPeer(t *testing.T) {
	l := newLab(t, 2, protocols.Stream, nil)
	client := &listener{heard: make(chan []protocols.Message, 10)}
	link, err := l.drivers[1].Connect(client, &admission{})
	if err != nil {
		t.Fatal(err)
	}
	link.Deliver([]protocols.Message{"hello", "call"})
	l.gets(1, "65535:hello", "65535:call")
	l.send(1, 65535, "welcome", "answer")
	if got := <-client.heard; !slices.Equal(got, []protocols.Message{"welcome", "answer"}) {
		t.Errorf("the client heard %v", got)
	}
	link.Close()
	l.gets(1, "65535:hello", "65535:call", "65535:-")
	l.send(1, 65535, "late")
	if len(client.heard) > 0 {
		t.Errorf("a client that is gone heard %v", <-client.heard)
	}
}

// An id belongs to one client until the node has heard that it is gone.
func TestClientIDs(t *testing.T) {
	l := newLab(t, 2, protocols.Stream, nil)
	d := l.drivers[2]
	var links []*tcp.Link
	for {
		link, err := d.Connect(&listener{heard: make(chan []protocols.Message, 1)}, &admission{})
		if errors.Is(err, tcp.ErrBusy) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		links = append(links, link)
	}
	if len(links) != 65535-int(protocols.MaxNodeID) {
		t.Fatalf("%d clients had an id", len(links))
	}
	release := l.nodes[2].hold()
	links[100].Close()
	if _, err := d.Connect(&listener{}, &admission{}); !errors.Is(err, tcp.ErrBusy) {
		t.Errorf("before the node knows of the break: %v", err)
	}
	release()
	l.gets(2, fmt.Sprintf("%d:-", 65435))
	d.Inspect(context.Background(), func(protocols.Node, time.Duration) {})
	link, err := d.Connect(&listener{}, &admission{})
	if err != nil {
		t.Fatal(err)
	}
	link.Deliver([]protocols.Message{"again"})
	l.gets(2, "65435:-", "65435:again")
}

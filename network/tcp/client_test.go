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

// recordingClient is a tcp.Client that passes each flushed batch of messages to a channel.
type recordingClient struct {
	waiting []protocols.Message
	heard   chan []protocols.Message
}

func (l *recordingClient) Send(message protocols.Message) bool {
	l.waiting = append(l.waiting, message)
	return len(l.waiting) == 1
}

func (l *recordingClient) Flush() {
	l.heard <- l.waiting
	l.waiting = nil
}

// A client is a peer of the node, and gets the messages of one batch of steps together.
func TestClientIsAPeer(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	client := &recordingClient{heard: make(chan []protocols.Message, 10)}
	link, err := l.drivers[1].Connect(client, &admission{})
	if err != nil {
		t.Fatal(err)
	}
	link.Deliver([]protocols.Message{"hello", "call"})
	l.expectEvents(1, "65535:hello", "65535:call")
	l.send(1, 65535, "welcome", "answer")
	if got := <-client.heard; !slices.Equal(got, []protocols.Message{"welcome", "answer"}) {
		t.Errorf("the client heard %v", got)
	}
	link.Close()
	l.expectEvents(1, "65535:hello", "65535:call", "65535:-")
	l.send(1, 65535, "late")
	if len(client.heard) > 0 {
		t.Errorf("a client that is gone heard %v", <-client.heard)
	}
}

// A client's ID is not reused until the node has been told that the client disconnected.
func TestClientIDs(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	d := l.drivers[2]
	var links []*tcp.Link
	for {
		link, err := d.Connect(&recordingClient{heard: make(chan []protocols.Message, 1)}, &admission{})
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
	if _, err := d.Connect(&recordingClient{}, &admission{}); !errors.Is(err, tcp.ErrBusy) {
		t.Errorf("before the node knows of the break: %v", err)
	}
	release()
	l.expectEvents(2, fmt.Sprintf("%d:-", 65435))
	d.Inspect(context.Background(), func(protocols.Node, time.Duration) {})
	link, err := d.Connect(&recordingClient{}, &admission{})
	if err != nil {
		t.Fatal(err)
	}
	link.Deliver([]protocols.Message{"again"})
	l.expectEvents(2, "65435:-", "65435:again")
}

package simtest_test

import (
	"fmt"
	"log"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim/simtest"
)

// follower is a node that only announces its role when it boots.
type follower struct{}

func (*follower) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if _, booted := event.(protocols.Recovered); booted {
		out.Note(protocols.Note{Kind: protocols.Role, Text: "follower"})
	}
}

// A protocol's tests keep such scripts in files and call simtest.Run(t, protocol, "testdata").
func ExampleOutput() {
	protocol := protocols.Protocol{
		Name:  "example",
		Links: protocols.Datagram,
		Types: protocols.Types{"example.follower": &follower{}},
		New:   func(protocols.Config) (protocols.Node, error) { return &follower{}, nil },
	}
	output, err := simtest.Output(protocol, `A node boots as a follower.
-- script --
boot n1
expect note role follower at n1
`)
	if err != nil {
		log.Fatal(err)
	}
	// The output repeats each line of the script. The indented lines below it narrate what happened.
	for line := range strings.Lines(output) {
		if !strings.HasPrefix(line, " ") {
			fmt.Print(line)
		}
	}
	// Output:
	// boot n1
	// expect note role follower at n1
}

package simtest_test

import (
	"fmt"
	"log"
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
	fmt.Print(output)
	// Output:
	// boot n1
	//   n1 starts with an empty disk
	//     is now follower
	// expect note role follower at n1
}

package external_test

import (
	"fmt"
	"log"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/guest"
)

// echo is a Program with canned replies. Package network/wasi runs real ones.
type echo struct{}

func (echo) Start(external.Machine) external.Process { return echo{} }

func (echo) Stop() {}

func (echo) Step(in external.Input) external.Output {
	if strings.Contains(in.Stdin, `"init"`) {
		return external.Output{Stdout: `{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}` + "\n"}
	}
	return external.Output{Stdout: `{"src":"n1","dest":"c1","body":{"type":"echo_ok","in_reply_to":1}}` + "\n"}
}

// This example drives one node by hand, as the simulator does.
func ExampleCluster() {
	cluster := &external.Cluster{Program: echo{}, Names: []string{"n1"}, Homes: []protocols.NodeID{1}}
	node, err := cluster.Protocol().New(protocols.Config{Self: 1})
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Stop()

	var boot, out protocols.Effects
	node.Step(0, protocols.Recovered{}, &boot)
	node.Step(0, protocols.TimerFired{Timer: boot[0].(protocols.SetTimer).Timer}, &out)
	node.Step(0, protocols.Requested{Client: 1, Request: 1, Command: guest.Request(`{"type":"echo"}`)}, &out)
	for _, effect := range out {
		if reply, ok := effect.(protocols.Reply); ok {
			fmt.Println(reply.Result.(guest.Answer).Body)
		}
	}
	// Output: {"type":"echo_ok","in_reply_to":1}
}

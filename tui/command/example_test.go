package command_test

import (
	"quorumlab/protocols/skeleton"
	"quorumlab/tui/command"
)

// This is the complete main function of a program that offers every command for its own protocol.
// `quorumlab new protocol NAME` writes such a module.
func ExampleMain() {
	command.Main(skeleton.Protocol())
}

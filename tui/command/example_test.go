package command_test

import (
	"quorumlab/protocols/skeleton"
	"quorumlab/tui/command"
)

// The whole main function of a program that has every verb for a protocol of its own.
// `quorumlab new protocol NAME` writes such a module.
func ExampleMain() {
	command.Main(skeleton.Protocol())
}

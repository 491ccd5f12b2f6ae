// This is quorumlab with one more protocol, in a module outside the lab's; go.work joins the two.
package main

import "quorumlab/tui/command"

func main() { command.Main(Solo) }

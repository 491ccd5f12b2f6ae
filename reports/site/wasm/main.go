//go:build js

// Command wasm is the simulator in a browser: it gives the page a function quorumlab, which
// takes a command of reports/site and returns the answer, both JSON.
package main

import (
	"syscall/js"

	"quorumlab/reports/site"
	"quorumlab/scenarios"
)

func main() {
	lab, err := scenarios.NewLab()
	if err != nil {
		panic(err)
	}
	session := site.NewSession(lab)
	js.Global().Set("quorumlab", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return string(session.Handle([]byte(args[0].String())))
	}))
	select {} // the page calls from now on
}

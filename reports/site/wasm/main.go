//go:build js

// Command wasm is the simulator for browsers. It defines the JavaScript function quorumlab, which
// takes a site.Request as JSON and returns the response as JSON.
package main

import (
	"syscall/js"

	"quorumlab/reports/coursesite"
	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
)

// main lets the JavaScript of the debugger's web page send requests to the simulator, which runs in
// the browser as WebAssembly.
func main() {
	lab, err := builtin.NewLab()
	if err != nil {
		panic(err)
	}
	session := site.NewSession(lab)
	session.Course = coursesite.New(lab, course.Builtin())
	js.Global().Set("quorumlab", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return string(session.Handle([]byte(args[0].String())))
	}))
	select {} // The program must stay alive for the page to call it.
}

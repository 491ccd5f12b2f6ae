//go:build !linux

package supervisor

import "os/exec"

// startProcess starts a node's process.
func startProcess(command *exec.Cmd) error { return command.Start() }

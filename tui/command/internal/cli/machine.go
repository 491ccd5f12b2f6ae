package cli

import "runtime"

// Machine describes the machine that was measured.
type Machine struct {
	Schema int    `json:"schema"`
	Go     string `json:"go"`
	System string `json:"system"` // os/arch
	Cores  int    `json:"cores"`
}

func ThisMachine() Machine {
	return Machine{1, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH, runtime.GOMAXPROCS(0)}
}

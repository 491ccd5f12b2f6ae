package cli

import "runtime"

// Machine describes the machine on which a benchmark ran.
type Machine struct {
	// Schema is the version of the benchmark's JSON output.
	Schema int `json:"schema"`
	// Go is the version of Go that built this program.
	Go string `json:"go"`
	// System is the operating system and the architecture, as in "linux/amd64".
	System string `json:"system"`
	// Cores is the number of cores that the program may use.
	Cores int `json:"cores"`
}

// ThisMachine returns the description of the machine on which the program is running.
func ThisMachine() Machine {
	return Machine{1, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH, runtime.GOMAXPROCS(0)}
}

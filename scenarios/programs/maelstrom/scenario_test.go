package maelstrom

import (
	"slices"
	"testing"
)

func TestOnlyNodesWithDisksAreAllDownAtOnce(t *testing.T) {
	for hasDisk, want := range map[bool]int{false: 2, true: 5} {
		options := Options{NodeCount: 5, Nemesis: []string{"crash"}, Disk: hasDisk}
		section := options.swarm()
		if down := section[slices.Index(section, "down")+1]; down != want {
			t.Errorf("with a disk: %t; up to %v nodes are down, want %d", hasDisk, down, want)
		}
	}
}

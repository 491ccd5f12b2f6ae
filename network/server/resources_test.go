package server

import (
	"math"
	"path/filepath"
	"strconv"
	"testing"

	"quorumlab/network/server/nodeconfig"
)

func TestTreeQuotaFollowsMemoryAndDisk(t *testing.T) {
	config := &nodeconfig.Config{Data: filepath.Join(t.TempDir(), "not", "yet")}
	if got := memoryParameters(config, 8<<20)["treeQuota"]; got != "1048576" {
		t.Errorf("with 8 MiB of memory the quota is %s", got)
	}
	disk := diskBytes(t.TempDir())
	quota, err := strconv.ParseUint(memoryParameters(config, math.MaxInt64)["treeQuota"], 10, 64)
	if err != nil || quota > disk/4 || quota < disk/17 {
		t.Errorf("with a disk of %d bytes the quota is %d: %v", disk, quota, err)
	}
}

func TestHistoryGoesOnlyIfThatHelps(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for name, test := range map[string]struct {
		disk, free        float64
		snapshot, history int64
		isKept            bool
	}{
		"a small history on a crowded disk": {disk: 100 * gib, free: 2 * gib, snapshot: mib, history: 256 * mib, isKept: true},
		"a large history on a crowded disk": {disk: 100 * gib, free: 7 * gib, snapshot: mib, history: 50 * gib},
		"a large history with room":         {disk: 100 * gib, free: 9 * gib, snapshot: mib, history: 90 * gib, isKept: true},
		"no room for two snapshots":         {disk: 100 * gib, free: 9 * gib, snapshot: 5 * gib, history: mib},
		"a small disk with room":            {disk: 500 * mib, free: 130 * mib, snapshot: mib, history: 256 * mib, isKept: true},
		"a small disk without room":         {disk: 500 * mib, free: 120 * mib, snapshot: mib, history: mib},
	} {
		if reserve := diskReserve(test.disk, test.snapshot, test.history); (test.free >= reserve) != test.isKept {
			t.Errorf("%s: the reserve is %.0f MiB", name, reserve/mib)
		}
	}
}

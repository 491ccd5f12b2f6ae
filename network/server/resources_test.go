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

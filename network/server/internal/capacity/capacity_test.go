package capacity

import (
	"math"
	"os"
	"regexp"
	"strconv"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestWhatATreeNeedsGivesItsQuota(t *testing.T) {
	for bytes := int64(QuotaMin + 1); bytes < 1<<40; bytes += bytes / 3 {
		needsMemory, needsDisk := Needs(bytes)
		memory, disk := uint64(needsMemory), uint64(needsDisk)
		if Quota(memory, disk) != bytes || Quota(memory-1, disk) >= bytes || Quota(memory, disk-1) >= bytes {
			t.Errorf("a tree of %d bytes needs %d and %d, which give the quota %d", bytes, memory, disk, Quota(memory, disk))
		}
	}
}

// findNumbers returns the groups of each match of a pattern in a file of the server.
func findNumbers(t *testing.T, file, pattern string) (rows [][]int64) {
	text, err := os.ReadFile("../../" + file)
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		var row []int64
		for _, group := range match[1:] {
			number, _ := strconv.ParseInt(group, 10, 64)
			row = append(row, number)
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		t.Fatalf("%s has no %s: %v", file, pattern, err)
	}
	return rows
}

func TestGuideAndDeploymentsFollowTheRule(t *testing.T) {
	for _, row := range findNumbers(t, "runbooks/size.md", `\| (\d+) MiB \| (\d+) MiB \| (\d+) MiB \|`) {
		if memory, disk := Needs(row[0] << 20); memory != row[1]<<20 || disk != row[2]<<20 {
			t.Errorf("the guide has %v, but that tree needs %s and %s", row, Format(memory), Format(disk))
		}
	}
	unit := findNumbers(t, "deploy/quorumlab.service", `(\d+)G of memory hold a tree of (\d+) MiB.*\n#MemoryMax=(\d+)G`)[0]
	if unit[0] != unit[2] || Quota(uint64(unit[2])<<30, math.MaxUint64) != unit[1]<<20 {
		t.Errorf("the unit has %v", unit)
	}
	set := findNumbers(t, "deploy/statefulset.yaml", `(?s)(\d+)Gi of memory hold a tree of (\d+) MiB.*?limits: \{memory: (\d+)Gi.*?storage: (\d+)Gi`)[0]
	if set[0] != set[2] || Quota(uint64(set[2])<<30, uint64(set[3])<<30) != set[1]<<20 {
		t.Errorf("the StatefulSet has %v", set)
	}
}

func TestBackupOfAFullTreeFitsAgain(t *testing.T) {
	const quota = 1 << 25
	half := tree.LockReserve(quota) / 2
	for size, fits := range map[tree.Size]bool{
		{Bytes: quota + half, LockBytes: half}: true, {Bytes: quota + half + 1, LockBytes: quota}: false, {Bytes: quota + 1}: false,
	} {
		if problem, _ := (Limits{Quota: quota}).Check(size); (problem == "") != fits {
			t.Errorf("%+v: %q", size, problem)
		}
	}
}

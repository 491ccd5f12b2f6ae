package sweep

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestMergeNamesTheShardsAtFault(t *testing.T) {
	const oddOne = "shard 1/3 (1.json) differs from 2 shards, such as shard 2/3 (2.json), in "
	for _, test := range []struct {
		changeFirst func(*Report)
		want        []string
	}{
		{func(*Report) {}, nil},
		{func(r *Report) { r.Build = "old" }, []string{oddOne + `the build of the program: "old" instead of "new"`}},
		{func(r *Report) { r.Flags = []string{"--disk"} }, []string{oddOne + "its flags"}},
		{func(r *Report) { r.Scenarios = []string{"more"} }, []string{oddOne + "its scenarios"}},
		{func(r *Report) { r.Done-- }, []string{"shard 1/3 (1.json) is not complete: it has run 1 of its 2 seeds"}},
		{func(r *Report) { r.Done++ }, []string{"shard 1/3 (1.json) is not complete"}},
		{func(r *Report) { r.Complete = false }, []string{"shard 1/3 (1.json) is not complete"}},
		{func(r *Report) { r.Stuck = []AbandonedSeed{{Name: "a", Seed: 3}} }, []string{"seed 3 of a is stuck"}},
		{func(r *Report) { r.Shard.Index = 3 }, []string{"shard 3/3 is there twice (1.json and 3.json)", "shard 1/3 is missing"}},
		{func(r *Report) { r.Shard = Shard{} }, []string{"shard 0/0 (1.json): expected i/n", "shard 1/3 is missing"}},
	} {
		var shards []*Report
		for i := 1; i <= 3; i++ {
			shards = append(shards, &Report{
				File: fmt.Sprint(i, ".json"), Build: "new", Range: SeedRange{1, 6}, Shard: Shard{i, 3}, Done: 2, Complete: true,
			})
		}
		test.changeFirst(shards[0])
		var lines []string
		if _, err := Merge(shards); err != nil {
			lines = strings.Split(err.Error(), "\n")
		}
		if !slices.EqualFunc(lines, test.want, strings.Contains) {
			t.Errorf("found %q, want %q", lines, test.want)
		}
	}
}

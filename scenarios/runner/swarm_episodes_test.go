package runner

import (
	"testing"
	"time"

	"quorumlab/scenarios/spec"
)

// TestEpisodesLeaveTimeToRecover checks that with any seed a good part of an episodic swarm is free
// of faults, in intervals long enough for an election and for clients to reconnect.
func TestEpisodesLeaveTimeToRecover(t *testing.T) {
	lab := newTestLab(t)
	for _, name := range []string{"torture", "zookeeper-torture"} {
		scenario, err := lab.LoadBuiltin(name, "workload.random=[]")
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(50) {
			run := lab.SwarmInEpisodes(WithDuration(scenario.Runs[0], time.Minute), seed)
			rests, gray := 0, 0
			for i, entry := range run.Timeline[:len(run.Timeline)-1] {
				_, repairs := entry.Action.(spec.Restart)
				if repairs && run.Timeline[i+1].At-entry.At >= 5*time.Second {
					rests++
				}
				disk, _ := entry.Action.(spec.DiskFault)
				if links, _ := entry.Action.(spec.LinksChange); disk.Hung || links.Change.MTU != nil {
					gray++
				}
			}
			if rests < 4 || gray < 2 || len(run.Expect.Happens) == 0 {
				t.Errorf("%s, seed %d: %d pauses, %d gray failures, and %v is not checked", name, seed, rests, gray, run.Unchecked)
			}
		}
	}
}

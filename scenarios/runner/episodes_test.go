package runner

import (
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/scenarios/spec"
)

// Whatever the seed, a good part of a minute of torture is free of faults, in pieces that are long
// enough for an election and for clients to come back.
func TestEpisodesLeaveTimeToRecover(t *testing.T) {
	lab, _ := longTorture(t)
	for _, name := range []string{"torture", "zookeeper-torture"} {
		scenario, err := lab.LoadBuiltin(name, "workload.random=[]")
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(50) {
			run := lab.SwarmInEpisodes(Lasting(scenario.Runs[0], time.Minute), seed)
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

func TestWorkThatIsNeeded(t *testing.T) {
	for _, c := range []struct {
		name        string
		run         spec.Run
		due, needed int
	}{
		{"drawn", spec.Run{Episodic: true}, 1000, 200},
		{"drawn, few requests", spec.Run{Episodic: true}, 3, 1},
		{"drawn, more than a cluster can do", spec.Run{Episodic: true}, 10_000, 400},
		{"scripted", spec.Run{}, 1000, 20},
		{"scripted, with its own bound", spec.Run{Expect: spec.Expectation{Availability: []spec.AvailabilityExpectation{{}}}}, 1000, 0},
	} {
		result := &Result{Run: c.run}
		result.Run.Clients = make([]spec.Client, 1)
		for range c.due {
			result.Run.Script = append(result.Run.Script, spec.Operation{At: 2 * time.Second, Client: 1})
		}
		result.History = history.History{
			{ID: 1, Outcome: history.OK, Return: int64(3 * time.Second)},
			{ID: 2, Outcome: history.OK, Return: int64(12 * time.Second)}, // The faults are over by then.
			{ID: 3, Outcome: history.Info, Return: int64(3 * time.Second)},
		}
		if work := measureWork(result, time.Second, 11*time.Second); work.Due != c.due || work.Acknowledged != 1 || work.Needed != c.needed {
			t.Errorf("%s: %+v, want %d needed", c.name, work, c.needed)
		}
	}
}

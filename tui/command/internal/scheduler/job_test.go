package scheduler

import (
	"cmp"
	"io"
	"strings"
	"testing"
	"time"
)

// writeJob fills in the fields that j needs, and returns the error of writing it.
func writeJob(j Job) error {
	j.Shards, j.Program = max(1, j.Shards), cmp.Or(j.Program, "lab")
	if j.Scheduler == Kubernetes {
		j.Image = cmp.Or(j.Image, "lab")
	}
	return j.Write(io.Discard)
}

func TestNoWordEscapesItsQuotes(t *testing.T) {
	for _, scheduler := range Names() {
		for word, isAllowed := range map[string]bool{
			"plain": true, "y\nEND_OF_JOB\ntouch x\n#": false, "a\rb": false, "a\u2028b": false, "a\xffb": false, "${{secrets.X}}": scheduler != GitHub,
		} {
			for _, j := range []Job{{Keep: word}, {Program: word}, {Arguments: []string{"--set", word}}, {Results: word}} {
				j.Scheduler = scheduler
				isBadClaim := scheduler == Kubernetes && j.Results != "" && word != "plain"
				if err := writeJob(j); (err == nil) != (isAllowed && !isBadClaim) {
					t.Errorf("%#v: found the error %v", j, err)
				}
			}
		}
	}
	if err := writeJob(Job{Scheduler: GitHub, Setup: "make\necho ${{ github.sha }}"}); err != nil {
		t.Errorf("the setup is code, yet: %v", err)
	}
}

func TestAJobThatCannotWorkIsRefused(t *testing.T) {
	for flag, jobs := range map[string][]Job{
		"--results": {
			{Scheduler: Kubernetes, Results: "res/ults"},
			{Scheduler: Kubernetes, Results: "Results"},
			{Scheduler: Kubernetes, Results: strings.Repeat("a", maxClaimNameBytes+1)},
			{Scheduler: Slurm, Results: `a\b`},
			{Scheduler: GitHub, Results: "a/*"},
		},
		"--for":     {{Scheduler: GitHub, Budget: 6 * time.Hour}},
		"--image":   {{Scheduler: Kubernetes, Image: "lab "}},
		"--shards":  {{Scheduler: Kubernetes, Shards: maxIndexedPods + 1}},
		"--program": {{Scheduler: Slurm, Program: "-lab"}},
	} {
		for _, j := range jobs {
			if err := writeJob(j); err == nil || !strings.HasPrefix(err.Error(), flag) {
				t.Errorf("%#v: found the error %v, want one about %s", j, err, flag)
			}
		}
	}
}

package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/linear"
	"quorumlab/checker/live"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/sim"
)

// This file implements `replay` for real nodes' traces.

// liveReplay is the JSON form of `replay --json` of real nodes' traces.
type liveReplay struct {
	Schema   int               `json:"schema"`
	Lives    []liveLife        `json:"lives"`
	Steps    uint64            `json:"steps"`
	Verdicts []verdict.Verdict `json:"verdicts"`
}

// liveLife is one incarnation of a real node.
type liveLife struct {
	Cluster  string    `json:"cluster"`
	Node     uint64    `json:"node"`
	Protocol string    `json:"protocol"`
	Mutant   string    `json:"mutant,omitempty"`
	Started  time.Time `json:"started"`
	Steps    uint64    `json:"steps"`
	Seconds  float64   `json:"seconds"`
	Hash     string    `json:"hash"`
	// Killed: the incarnation has no end: the node was killed, or still runs.
	Killed bool `json:"killed"`
}

// clusterTraces returns the traces of a cluster's nodes from its folder; none if dir is not
// a folder.
func clusterTraces(dir string) []string {
	names, err := filepath.Glob(filepath.Join(dir, "n*", nodeTraceName)) // sorted
	if err != nil {
		return nil
	}
	return names
}

// judgeLives re-executes and judges what a cluster's nodes recorded in these files. If
// there is anything to report, a report is returned even with an error. Each watcher is
// shown every step.
func (l *lab) judgeLives(ctx context.Context, names []string, watchers ...func(*live.Run, *sim.Step)) (*live.Report, error) {
	var sources []live.Source
	for _, name := range names {
		file, err := openFile(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		sources = append(sources, live.Source{Name: name, Reader: file})
	}
	return live.Judge(ctx, l.Catalog, sources, watchers...)
}

// historyName is the file in a cluster's folder that holds what its clients saw.
const historyName = "history.jsonl"

// clientsOf judges what a cluster's clients saw, if that history is next to the node
// folders, one of which holds the trace: `torture` writes it there.
func clientsOf(ctx context.Context, trace string) ([]verdict.Verdict, error) {
	name := filepath.Join(filepath.Dir(filepath.Dir(trace)), historyName)
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fileError(name, err)
	}
	defer file.Close()
	history, _, err := linear.Decode(file, linear.Reading{Model: linear.KV()})
	if err != nil {
		return nil, inFile(name, err)
	}
	found, err := scenarios.Seen{History: history, Search: linear.Options{Steps: scenarios.LinearSteps}}.Judge(ctx, scenarios.Linearizable)
	judged := verdict.Verdict{
		Property: scenarios.Linearizable, Verdict: found.Verdict, Witness: found.Explanation, Checked: uint64(found.Statements),
	}
	judged.Expect(string(verdict.Holds))
	return []verdict.Verdict{judged}, err
}

// replayLives is `replay` of real nodes' traces.
func (l *lab) replayLives(ctx context.Context, names []string, asJSON bool) error {
	found, err := l.judgeLives(ctx, names)
	if err != nil {
		return err
	}
	seen, err := clientsOf(ctx, names[0])
	if err != nil {
		return err
	}
	report := liveReplay{Schema: 1, Lives: []liveLife{}, Verdicts: append(seen, found.Findings...)}
	for _, life := range found.Lives {
		report.Steps += life.Steps
		report.Lives = append(report.Lives, liveLife{
			Cluster: life.Cluster, Node: uint64(life.Self), Protocol: life.Protocol, Mutant: life.Mutant, Started: life.Started,
			Steps: life.Steps, Seconds: life.Time.Seconds(), Hash: life.Hash, Killed: life.Cut,
		})
	}
	l.show(asJSON, report, func() { l.printLives(&report, found) })
	if seen != nil {
		l.hint("not judged here: the scenario's other expectations, such as availability and `happens`; `quorumlab torture` judged them at the end")
	}
	return finished(reportCode(&scenarios.Report{Verdicts: report.Verdicts}))
}

func (l *lab) printLives(report *liveReplay, found *live.Report) {
	for i := range report.Lives {
		life := &report.Lives[i]
		mutant := ""
		if life.Mutant != "" {
			mutant = ", mutant " + life.Mutant
		}
		end := "it ended"
		if life.Killed {
			end = "it has no end: the node was killed, or is still running"
		}
		fmt.Fprintf(l.out, "node %d of %s (%s%s), started %s: %d steps in %.3f s, hash %s; %s\n", life.Node, life.Cluster,
			life.Protocol, mutant, life.Started.Format(time.RFC3339), life.Steps, life.Seconds, life.Hash, end)
	}
	l.printVerdicts(report.Verdicts)
	l.printPlaces(report.Verdicts, found)
	lives := strings.Replace(plural(len(report.Lives), "life"), "lifes", "lives", 1)
	fmt.Fprintf(l.out, "replayed %d steps of %s with the same effects\n", report.Steps, lives)
	if slices.ContainsFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == "single-system-image" }) {
		l.hint("what clients do with their locks and watches is not in the servers' records, so the invariants about it are not tested")
	}
	if len(found.Absent) > 0 {
		l.hint("judging the invariants of %s takes the traces of all nodes: %s are missing", found.Lives[0].Protocol, strings.Join(found.Absent, ", "))
	}
}

// printPlaces prints how to look at the steps that violate something.
func (l *lab) printPlaces(verdicts []verdict.Verdict, found *live.Report) {
	var told []live.Place
	for _, v := range verdicts {
		if v.Step == 0 {
			continue
		}
		if at := found.Place(v.Step); at.Step != 0 && !slices.Contains(told, at) {
			told = append(told, at)
			fmt.Fprintf(l.out, "step %d, after %.3f s: %s\n", v.Step, at.Time.Seconds(), commandLine("step", at.File, "--run", fmt.Sprint("life ", at.Life), "--at", fmt.Sprint(at.Step)))
		}
	}
}

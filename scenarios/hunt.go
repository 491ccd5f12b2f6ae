package scenarios

import (
	"context"
	"fmt"
	"sync"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/language"
)

// Hunt is the search for mutants: each in its scenario, within its budget.
type Hunt struct {
	Mutants []protocols.Mutant
	Jobs    int // how many at a time; 0: 1
	// Progress, if not nil, is told what is being done. It must be quick; it
	// is called by one goroutine at a time.
	Progress func(string)
}

// Catch is what became of one mutant.
type Catch struct {
	Mutant   string `json:"mutant"`
	Property string `json:"property"` // that is to break
	Scenario string `json:"scenario"`
	Budget   int    `json:"budget"` // of seeds, from 1
	// Found: some seed exposed it. By is the property that broke: Property or, if that
	// never broke within the budget, the first that should have held.
	Found bool   `json:"found"`
	By    string `json:"by"`
	Run   string `json:"run"`
	Mode  Mode   `json:"mode"`
	Seed  uint64 `json:"seed"` // the first, or the last that was tried
	// Witness says in words what broke.
	Witness string `json:"witness"`
	// Faults and Operations are what is left of the run when it is shrunk.
	Faults     int  `json:"faults"`
	Operations int  `json:"operations"`
	Minimal    bool `json:"minimal"`
	// Twin says what broke with the same seeds without the mutant, or "" if nothing did.
	Twin string `json:"twin"`
}

// Steps is how many faults and operations are left.
func (c *Catch) Steps() int { return c.Faults + c.Operations }

// StepsMax is how many steps a mutant's shrunk run may have.
const StepsMax = 40

// Good reports whether the mutant was found and its twin is sound.
func (c *Catch) Good() bool { return c.Found && c.Twin == "" }

// HuntReport is what a hunt found. Its JSON form is that of `sweep --mutants
// --json`.
type HuntReport struct {
	Schema  int     `json:"schema"` // ReportVersion
	Mutants []Catch `json:"mutants"`
}

// Good reports whether all mutants were found and all twins are sound.
func (r *HuntReport) Good() bool {
	for i := range r.Mutants {
		if !r.Mutants[i].Good() {
			return false
		}
	}
	return true
}

// Hunt looks for each mutant, shrinks the run that exposes it, and runs the same seeds
// without it. The error is the context's, or a usage error.
func (l *Lab) Hunt(ctx context.Context, hunt Hunt) (*HuntReport, error) {
	report := &HuntReport{Schema: ReportVersion, Mutants: make([]Catch, len(hunt.Mutants))}
	h := &hunting{lab: l, progress: hunt.Progress, twins: map[string]*twin{}}
	err := Each(ctx, hunt.Jobs, uint64(len(hunt.Mutants)), func(ctx context.Context, i uint64) (err error) {
		report.Mutants[i], err = h.hunt(ctx, hunt.Mutants[i])
		return err
	})
	return report, err
}

// hunting is a hunt under way.
type hunting struct {
	lab      *Lab
	progress func(string)
	lock     sync.Mutex // of what follows, and of progress
	twins    map[string]*twin
}

// twin is what a scenario shows without a mutant, seed after seed: several
// mutants share it.
type twin struct {
	lock  sync.Mutex
	done  uint64
	first *Failure
}

func (h *hunting) tell(format string, args ...any) {
	if h.progress != nil {
		h.lock.Lock()
		defer h.lock.Unlock()
		h.progress(fmt.Sprintf(format, args...))
	}
}

// hunt does all for one mutant.
func (h *hunting) hunt(ctx context.Context, m protocols.Mutant) (Catch, error) {
	catch := Catch{Mutant: m.Name, Property: m.Property, Scenario: m.Scenario, Budget: m.Seeds}
	scenario, err := h.lab.Shipped(m.Scenario)
	if err != nil {
		return catch, fmt.Errorf("mutant %s: %w", m.Name, err)
	}
	failure, err := h.find(ctx, scenario, m, &catch)
	if err != nil {
		return catch, err
	}
	if failure != nil {
		catch.Found, catch.By, catch.Witness = true, failure.Property, failure.Witness
		catch.Run, catch.Mode, catch.Seed = failure.Run, failure.Mode, failure.Seed
		h.tell("%s: seed %d shows it, shrinking", m.Name, failure.Seed)
		shrunk, err := h.lab.Shrink(ctx, *failure, nil)
		if err != nil {
			return catch, fmt.Errorf("mutant %s: %w", m.Name, err)
		}
		catch.Faults, catch.Operations, catch.Minimal = shrunk.Faults, shrunk.Operations, shrunk.Minimal
		catch.Witness = shrunk.Failure.Witness
	}
	h.tell("%s: its twin", m.Name)
	catch.Twin, err = h.twin(ctx, scenario, catch.Seed)
	return catch, err
}

// find tries seed after seed, the recorded one first, until the mutant's property breaks.
// If it never does, find returns the first failure of another property, or nil.
func (h *hunting) find(ctx context.Context, scenario *language.Scenario, m protocols.Mutant, catch *Catch) (*Failure, error) {
	var other *Failure
	for seed := range uint64(m.Seeds) + 1 {
		if seed == 0 {
			if seed = m.Seed; seed == 0 || seed > uint64(m.Seeds) {
				continue
			}
		}
		if seed%16 == 1 {
			h.tell("%s: seed %d of %d", m.Name, seed, m.Seeds)
		}
		catch.Seed = seed
		failures, err := h.lab.failures(ctx, scenario, Options{Seed: seed, Mutant: m.Name, Hashless: true})
		if err != nil {
			return nil, err
		}
		for i := range failures {
			if failures[i].Property == m.Property {
				return &failures[i], nil
			}
			if other == nil {
				other = &failures[i]
			}
		}
	}
	return other, nil
}

// twin runs the seeds up to a given one without a mutant, and reports what broke first.
func (h *hunting) twin(ctx context.Context, scenario *language.Scenario, seed uint64) (string, error) {
	h.lock.Lock()
	t := h.twins[scenario.Name]
	if t == nil {
		t = &twin{}
		h.twins[scenario.Name] = t
	}
	h.lock.Unlock()
	t.lock.Lock()
	defer t.lock.Unlock()
	for ; t.done < seed && t.first == nil; t.done++ {
		failures, err := h.lab.failures(ctx, scenario, Options{Seed: t.done + 1, Hashless: true})
		if err != nil {
			return "", err
		}
		if len(failures) > 0 {
			t.first = &failures[0]
		}
	}
	if f := t.first; f != nil && f.Seed <= seed {
		return fmt.Sprintf("%s/%s, seed %d, %s: %s", f.Scenario, f.Run, f.Seed, f.Mode, f.Line()), nil
	}
	return "", nil
}

// failures executes all runs of a scenario with one seed, as scripted and as a swarm, and
// returns all unexpected violations.
func (l *Lab) failures(ctx context.Context, scenario *language.Scenario, options Options) ([]Failure, error) {
	var found []Failure
	_, err := l.each(ctx, scenario, BothModes, options, func(result *Result, mode Mode) {
		for k := range result.Verdicts {
			if v := &result.Verdicts[k]; v.Fails() {
				found = append(found, failureOf(scenario, result, v, mode, options))
			}
		}
	})
	return found, err
}

// failureOf converts a verdict to a failure.
func failureOf(scenario *language.Scenario, result *Result, v *verdict.Verdict, mode Mode, options Options) Failure {
	return Failure{
		Scenario: scenario.Name, Verdict: *v, Seed: options.Seed, Mode: mode, Mutant: options.Mutant, Document: alone(scenario, result.Run),
	}
}

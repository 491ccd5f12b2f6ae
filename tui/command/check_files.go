package command

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/world"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
)

// keep writes the first run that breaks a property into a file, if one is wanted.
func (c *checking) keep(l *lab, r *explore.Result) (kept bool, err error) {
	if c.flags.trace == "" {
		return false, nil
	}
	for _, f := range r.Findings {
		if f.Verdict != verdict.Violated {
			continue
		}
		t := explore.NewTrace(c.name, c.model, c.values, c.flags.mutant, f.Property.Name, f.Path)
		return true, create(c.flags.trace, func(w io.Writer) error { return t.Write(w) })
	}
	l.hint("nothing is violated, so no trace is written")
	return false, nil
}

// checkReplay is the JSON form of `replay --json` of a check's trace.
type checkReplay struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"`
	Mutant     string            `json:"mutant,omitempty"`
	Property   string            `json:"property"`
	Hit        bool              `json:"hit"`
	Run        []explore.Told    `json:"run"`
}

// replayCheck replays the run of a check; a run of a world is also replayed in the
// simulator's world.
func (l *lab) replayCheck(name string, file io.Reader, asJSON bool) error {
	t, err := explore.ReadTrace(file)
	if err != nil {
		return usage("", "%s: %v", name, err)
	}
	model, err := l.modelOf(name, t)
	if err != nil {
		return err
	}
	path, err := explore.Retrace(model, t)
	if err != nil {
		return internal(fmt.Errorf("%s: %w", name, err))
	}
	if w, ok := model.(*world.Model); ok {
		if err := w.Replay(path); err != nil {
			return internal(err)
		}
	}
	property := explore.PropertyNamed(model, t.Property)
	if property < 0 {
		names := mapped(model.Properties(), func(p explore.Property) string { return p.Name })
		return usage("", "%s: %s has no property %q; %s", name, t.Model, t.Property, hint.For(t.Property, names))
	}
	hit, run := explore.Breaks(model, path, property), explore.Tell(model, path)
	l.show(asJSON, checkReplay{1, t.Model, t.Parameters, t.Mutant, t.Property, hit, run}, func() {
		fmt.Fprintf(l.out, "%s: a run of %s\n", l.paint.strong(t.Model), plural(len(run), "step"))
		l.printSteps(run, path.Loop)
		told := l.paint.judged(verdict.Violated, t.Property+": violated")
		if !hit {
			told = l.paint.judged(verdict.Unknown, t.Property+": the run does not violate it")
		}
		fmt.Fprintf(l.out, "  %s\n", told)
	})
	if !hit {
		return finished(exitInternal)
	}
	return finished(exitViolated)
}

// settings formats the values of parameters. Empty ones are left out.
func settings(values map[string]string) string {
	var set []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != "" && name != "scenario" { // whose name is there
			set = append(set, name+"="+values[name])
		}
	}
	return strings.Join(set, ", ")
}

// checkpointing says how the search is saved.
func (c *checking) checkpointing() *explore.Checkpointing {
	last := time.Now()
	subject := c.name + ": " + settings(c.values) + c.values["scenario"]
	if c.flags.mutant != "" {
		subject += "; mutant " + c.flags.mutant
	}
	return &explore.Checkpointing{
		Subject: subject,
		Due: func() bool {
			due := c.flags.checkpoint != "" && time.Since(last) >= c.flags.every
			if due {
				last = time.Now()
			}
			return due
		},
		Write: func(write func(io.Writer) error) error {
			if c.flags.checkpoint == "" {
				return nil
			}
			return replace(c.flags.checkpoint, write)
		},
	}
}

// goOn resumes a saved search.
func (c *checking) goOn(ctx context.Context, options explore.Options) (*explore.Result, error) {
	file, err := os.Open(c.flags.resume)
	if err != nil {
		return nil, fileError(c.flags.resume, err)
	}
	defer file.Close()
	result, err := explore.Continue(ctx, c.model, options, file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.flags.resume, err)
	}
	return result, nil
}

package labcmd

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"

	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// openPlayground returns the playground whose designs, nodes and parameters the flag --set gives. A design that is named
// alone is shown alone, and designs for transfers get their three databases.
func (l *lab) openPlayground(flags *scenarioFlags) (source *stepper.Source, err error) {
	const example = "for example --set protocol=strict-quorum --set r=1 --set versus=zab --set versus.reads=local --set nodes=5"
	if slices.ContainsFunc([]string{"mutant", "mode", "refine"}, l.Command.Flags().Changed) {
		return nil, cli.UsageError("save the experiment with the key e, and open that file", "the playground has no --mutant, --mode or --refine")
	}
	p, versus, hasSize := stepper.DefaultPlayground(), "", false
	for _, setting := range flags.sets {
		switch name, value, _ := strings.Cut(setting, "="); name {
		case "protocol":
			p.Protocol, p.Versus = value, versus
		case "versus":
			p.Versus, versus = value, value
		case "nodes":
			hasSize = true
			if p.Nodes, err = strconv.Atoi(value); err != nil {
				return nil, cli.UsageError(example, "--set %q: expected a number", setting)
			}
		default:
			if second, ok := strings.CutPrefix(setting, "versus."); ok {
				p.VersusSettings = strings.TrimSpace(p.VersusSettings + " " + second)
			} else {
				p.Settings = strings.TrimSpace(p.Settings + " " + setting)
			}
		}
	}
	if transfers := stepper.TransfersPlayground(); stepper.QuestionFor(l.Lab, p.Protocol, p.Versus) == transfers.Question && (!hasSize || p.Nodes == transfers.Nodes) {
		p.Question, p.Nodes = transfers.Question, transfers.Nodes
	}
	source, refusal := p.Source(l.Lab, flags.seed)
	if !refusal.IsZero() {
		return nil, cli.UsageError(example, "%s", render.English(refusal))
	}
	return source, nil
}

// isLink reports whether the argument of `step` is an address of the site, its part from "#" on, or a file with one.
func isLink(target string) bool {
	_, err := os.Stat(target)
	return err != nil && strings.Contains(target, "#") || strings.HasSuffix(target, tui.LinkExtension)
}

// followLink shows the moment that a link refers to or, without a terminal, prints its run.
func (l *lab) followLink(ctx context.Context, target string, flags *stepFlags, onScreen bool) error {
	if given := l.ChangedFlags("seed", "set", "mutant", "mode", "refine", "run", "at", "branch"); given != nil {
		return cli.UsageError("leave out "+given[0], "a link has its own run, seed and settings")
	}
	address := target
	if strings.HasSuffix(target, tui.LinkExtension) {
		data, err := cli.ReadFile(target, readTraceIntoMemory)
		if err != nil {
			return err
		}
		address = string(data)
	}
	course, err := l.Course.Site()
	if err != nil {
		return err
	}
	c, err := site.Follow(l.Lab, course, address, l.Lang)
	if err != nil {
		return cli.UsageError("", "%w", err)
	}
	source := *c.Tree.Source
	if onScreen {
		return l.showScreen(ctx, target, flags, tui.Options{Source: &source, Tree: c.Tree, ChosenLevel: c.ChosenLevel})
	}
	source.Interventions = map[string][]trace.Intervention{c.Tree.Branch().Run.Name: c.Tree.Branch().Interventions}
	return l.printRunSteps(ctx, &source, []int{c.Tree.RunIndex()}, 0)
}

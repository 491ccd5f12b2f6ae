package tui

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// spoken is a command that is typed after a colon.
type spoken struct {
	name, args, help string
	do               func(m *Model, args []string) (tea.Cmd, error)
}

// commands lists all commands: the actions that have no key.
func commands() []spoken {
	return []spoken{
		{"go", "STEP", "go to a step", (*Model).sayGo},
		{"time", "DURATION", "go to an instant, such as 5s", (*Model).sayTime},
		{"pause", "NODE", "pause a node: what reaches it waits", sayPause(true)},
		{"resume", "NODE", "resume a node", sayPause(false)},
		{"break", "NODE NODE", "break the stream between two nodes", (*Model).sayBreak},
		{"theme", "light | dark", "use colours for this background", (*Model).sayTheme},
		{"help", "", "these commands", (*Model).sayHelp},
	}
}

// command executes what was typed after the colon. Names may be abbreviated.
func (m *Model) command(text string) tea.Cmd {
	words := strings.Fields(text)
	if len(words) == 0 {
		return nil
	}
	if _, err := strconv.Atoi(words[0]); err == nil {
		words = []string{"go", words[0]}
	}
	var names []string
	for _, c := range commands() {
		names = append(names, c.name)
		if !strings.HasPrefix(c.name, words[0]) {
			continue
		}
		if c.args != "" && len(words) == 1 {
			m.message = "usage: " + c.name + " " + c.args
			return nil
		}
		cmd, err := c.do(m, words[1:])
		if err != nil {
			m.message = err.Error()
		}
		return cmd
	}
	m.message = fmt.Sprintf("no command %q; %s", words[0], hint.For(words[0], names))
	return nil
}

// pick returns the index of a name among those of a kind; case does not matter.
func pick(kind, name string, names []string) (int, error) {
	at := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
	if at < 0 {
		return 0, fmt.Errorf("no %s %q; %s", kind, name, hint.For(name, names))
	}
	return at, nil
}

func (m *Model) sayGo(args []string) (tea.Cmd, error) {
	step, err := strconv.Atoi(args[0])
	if err != nil {
		return nil, fmt.Errorf("%q is not a step number", args[0])
	}
	m.t.GoToStep(step)
	return nil, nil
}

func (m *Model) sayTime(args []string) (tea.Cmd, error) {
	at, err := time.ParseDuration(args[0])
	if err != nil {
		return nil, fmt.Errorf("%q is not a time, such as 5s", args[0])
	}
	m.t.GoToStep(m.t.Branch().StepAt(at))
	return nil, nil
}

func sayPause(on bool) func(*Model, []string) (tea.Cmd, error) {
	return func(m *Model, args []string) (tea.Cmd, error) {
		at, err := pick("node", args[0], m.t.NodeNames())
		if err != nil {
			return nil, err
		}
		return m.do(m.t.Pause(protocols.NodeID(at+1), on)), nil
	}
}

func (m *Model) sayBreak(args []string) (tea.Cmd, error) {
	if len(args) != 2 {
		return nil, errors.New("break takes two nodes")
	}
	a, errA := pick("node", args[0], m.t.NodeNames())
	b, errB := pick("node", args[1], m.t.NodeNames())
	if err := cmp.Or(errA, errB); err != nil {
		return nil, err
	}
	return m.do(trace.Intervention{Choose: &sim.Choice{Kind: sim.Break, Node: protocols.NodeID(min(a, b) + 1), Peer: protocols.NodeID(max(a, b) + 1)}}, ""), nil
}

func (m *Model) sayTheme(args []string) (tea.Cmd, error) {
	at, err := pick("theme", args[0], []string{"light", "dark"})
	if err == nil {
		m.theme = newTheme(at == 1)
	}
	return nil, err
}

func (m *Model) sayHelp([]string) (tea.Cmd, error) {
	var text strings.Builder
	for _, c := range commands() {
		fmt.Fprintf(&text, ":%-30s %s\n", c.name+" "+c.args, m.say(c.help))
	}
	m.overlay = &reader{title: "commands (names may be abbreviated)", text: text.String()}
	return nil, nil
}

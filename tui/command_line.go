package tui

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/stepper"
)

// typedCommand is a debugger command that has no key of its own, and is typed after a colon as in
// vi, for example ":go 12".
type typedCommand struct {
	// name is the command's first word. Its description has the message ID "terminal.command." +
	// name.
	name string
	// usage names the arguments for the help, with one word for each argument.
	usage string
	// run executes the command. If an argument is invalid, problem says why.
	run func(m *Model, args []string) (cmd tea.Cmd, problem i18n.Message)
}

// typedCommands returns all debugger commands that the user can type after a colon, as in vi.
func typedCommands() []typedCommand {
	return []typedCommand{
		{"go", "STEP", (*Model).runGo},
		{"time", "DURATION", (*Model).runTime},
		{"pause", "NODE", nodeCommand(stepper.Pause)},
		{"resume", "NODE", nodeCommand(stepper.Resume)},
		{"break", "NODE NODE", nodeCommand(stepper.Disconnect)},
		{"theme", "light|dark", (*Model).runTheme},
		{"help", "", (*Model).runHelp},
	}
}

// runCommandLine executes a debugger command that the user has typed after a colon, as in vi. The
// name of the command may be abbreviated, and a number alone moves to that step of the run.
func (m *Model) runCommandLine(text string) tea.Cmd {
	words := strings.Fields(text)
	if len(words) == 0 {
		return nil
	}
	if _, err := strconv.Atoi(words[0]); err == nil {
		words = []string{"go", words[0]}
	}
	var names []string
	for _, c := range typedCommands() {
		names = append(names, c.name)
		if !strings.HasPrefix(c.name, words[0]) {
			continue
		}
		if len(words)-1 != len(strings.Fields(c.usage)) {
			m.controller.Notice = i18n.New("terminal.usage", "Usage", c.name+" "+c.usage)
			return nil
		}
		cmd, problem := c.run(m, words[1:])
		m.controller.Notice = i18n.First(problem, m.controller.Notice)
		return cmd
	}
	m.controller.Notice = i18n.New("terminal.unknown-command", "Name", words[0], "Hint", suggestName(words[0], names))
	return nil
}

// suggestName returns a hint for a misspelled name: the most similar known name, or else all of them.
func suggestName(name string, known []string) i18n.Message {
	if nearest := hint.Nearest(name, known); nearest != "" {
		return i18n.New("terminal.did-you-mean", "Name", nearest)
	}
	return i18n.New("terminal.choices", "Names", i18n.List(known...))
}

// runGo executes the typed command ":go STEP", which moves to the step with that number.
func (m *Model) runGo(args []string) (cmd tea.Cmd, problem i18n.Message) {
	step, err := strconv.Atoi(args[0])
	if err != nil {
		return nil, i18n.New("terminal.not-a-step", "Text", args[0])
	}
	return m.do(stepper.Command{Name: stepper.GoToStep, Number: step}), problem
}

// runTime executes the typed command ":time DURATION", which moves to that virtual time in the run.
func (m *Model) runTime(args []string) (cmd tea.Cmd, problem i18n.Message) {
	at, err := time.ParseDuration(args[0])
	if err != nil {
		return nil, i18n.New("terminal.not-a-time", "Text", args[0])
	}
	return m.do(stepper.Command{Name: stepper.GoToTime, Time: at}), problem
}

// nodeCommand returns the handler for a typed debugger command that acts on nodes, such as ":pause
// n1". The handler takes the names of one or two nodes, in upper or lower case, and executes
// command on them.
func nodeCommand(command stepper.CommandName) func(*Model, []string) (tea.Cmd, i18n.Message) {
	return func(m *Model, args []string) (cmd tea.Cmd, problem i18n.Message) {
		var nodes [2]protocols.NodeID
		names := m.tree().NodeNames()
		for i, arg := range args {
			index := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, arg) })
			if index < 0 {
				return nil, i18n.New("terminal.unknown-node", "Name", arg, "Hint", suggestName(arg, names))
			}
			nodes[i] = protocols.NodeID(index + 1)
		}
		return m.do(stepper.Command{Name: command, Node: nodes[0], Peer: nodes[1]}), problem
	}
}

// runTheme executes ":theme light" or ":theme dark".
func (m *Model) runTheme(args []string) (cmd tea.Cmd, problem i18n.Message) {
	name, themes := strings.ToLower(args[0]), []string{"light", "dark"}
	if !slices.Contains(themes, name) {
		return nil, i18n.New("terminal.unknown-theme", "Name", args[0], "Hint", suggestName(name, themes))
	}
	m.theme = newTheme(name == "dark")
	return nil, problem
}

// runHelp executes ":help", which lists the typed commands.
func (m *Model) runHelp([]string) (cmd tea.Cmd, problem i18n.Message) {
	var text strings.Builder
	for _, c := range typedCommands() {
		fmt.Fprintf(&text, ":%-30s %s\n", c.name+" "+c.usage, m.render(i18n.New("terminal.command."+c.name)))
	}
	m.overlay = &textViewer{title: i18n.New("terminal.commands"), text: text.String()}
	return nil, problem
}

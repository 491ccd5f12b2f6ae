package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// This file has the questions for a node and for the sides of a partition. They take only the footer, so that the
// user sees the nodes while choosing.

// nodeKeys returns the digits that stand for the nodes, such as "1–5". It returns "" if there are too many nodes for that.
func (m *Model) nodeKeys() string {
	names := m.tree().NodeNames()
	keys, areNumbered := "", true
	for i, name := range names {
		keys += m.theme.key.Render(fmt.Sprint(i+1)) + " " + name + " "
		areNumbered = areNumbered && strings.HasSuffix(name, fmt.Sprint(i+1))
	}
	switch {
	case len(names) > 9 || !areNumbered && Columns(keys) > m.width/2:
		return ""
	case areNumbered:
		return m.theme.key.Render(fmt.Sprint("1–", len(names)))
	}
	return strings.TrimSpace(keys)
}

// nodeOfKey returns the node for which a digit stands, or 0.
func (m *Model) nodeOfKey(key string) protocols.NodeID {
	if len(key) != 1 || key[0] < '1' || int(key[0]-'0') > min(9, len(m.tree().NodeNames())) {
		return 0
	}
	return protocols.NodeID(key[0] - '0')
}

// nodePicker asks for the node to which a command applies.
type nodePicker struct {
	question i18n.Message
	command  stepper.Command
	// clients holds the values that tab gives to command.Client.
	clients []string
}

// askForNode opens a nodePicker, or a menu if the nodes have no keys.
func (m *Model) askForNode(question i18n.Message, command stepper.Command) {
	picker := &nodePicker{question: question, command: command}
	if command.Name != stepper.Crash {
		picker.clients = m.tree().MovableClients()
	}
	if m.overlay = picker; m.nodeKeys() == "" {
		m.overlay = m.newEntryMenu(question, m.controller.NodeMenu(command))
	}
}

// askForRequest asks for the node that gets a request from stepper.Tree.RequestMenu.
func (m *Model) askForRequest(request stepper.MenuEntry) {
	if !request.Refusal.IsZero() {
		m.controller.Refuse(request.Refusal)
		return
	}
	m.askForNode(i18n.New("terminal.menu.request-node", "Request", request.Label), request.Command)
}

func (p *nodePicker) HandleKey(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch key := msg.String(); {
	case key == "esc" || key == "q":
		m.overlay = nil
	case key == "tab":
		p.command.Client = append(slices.Clone(p.clients), "")[slices.Index(p.clients, p.command.Client)+1]
	case m.nodeOfKey(key) != 0:
		m.overlay = nil
		return m.do(m.controller.NodeMenu(p.command)[m.nodeOfKey(key)-1].Command)
	}
	return nil
}

func (*nodePicker) Lines(*Model, int, int) []string { return nil }

func (p *nodePicker) Footer(m *Model) string {
	question, more := p.question, ""
	if p.command.Client != "" {
		question = i18n.New("playground.request", "Client", p.command.Client, "Request", question, "Node", "")
	}
	if next := slices.Index(p.clients, p.command.Client) + 1; next < len(p.clients) {
		more = m.keyHint("tab", i18n.New("terminal.hint.move-client", "Client", p.clients[next])) + "  "
	}
	return m.theme.strong.Render(m.render(question)) + " " + m.nodeKeys() + "  " + more + m.keyHint("esc", i18n.New("terminal.hint.cancel"))
}

// sidePicker lets the user mark the sides of a partition. Each press of its digit moves a node to the next side.
type sidePicker struct{ sides []int }

// askForSides opens a sidePicker, or the menu of shapes if the nodes have no keys.
func (m *Model) askForSides() {
	if m.overlay = (&sidePicker{m.tree().Started().Sides()}); m.nodeKeys() == "" {
		m.overlay = newShapeMenu(m, max(m.tree().Leader(), 1))
	}
}

func (p *sidePicker) HandleKey(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch key := msg.String(); {
	case key == "esc" || key == "q":
		m.overlay = nil
	case key == "tab":
		m.overlay = newShapeMenu(m, max(m.tree().Leader(), 1))
	case key == "enter" && !slices.Equal(p.sides, m.tree().Started().Sides()):
		m.overlay = nil
		return m.do(stepper.Command{Name: stepper.Partition, Sides: p.sides})
	case m.nodeOfKey(key) != 0:
		i := int(m.nodeOfKey(key) - 1)
		if p.sides[i]++; p.sides[i] > slices.Max(slices.Concat([]int{0}, p.sides[:i], p.sides[i+1:]))+1 {
			p.sides[i] = 0
		}
	}
	return nil
}

func (*sidePicker) Lines(*Model, int, int) []string { return nil }

func (p *sidePicker) Footer(m *Model) string {
	if slices.Equal(p.sides, m.tree().Started().Sides()) {
		return m.theme.strong.Render(m.render(i18n.New("terminal.sides.question"))) + " " + m.nodeKeys() + "  " +
			m.keyHint("tab", i18n.New("terminal.hint.shapes")) + "  " + m.keyHint("esc", i18n.New("terminal.hint.cancel"))
	}
	return m.theme.strong.Render(stepper.NameSides(m.tree().NodeNames(), p.sides)) + "   " + m.keyHint("enter", i18n.New("keys.footer.partition")) + "  " +
		m.nodeKeys() + " " + m.render(i18n.New("terminal.hint.move-node")) + "  " + m.keyHint("esc", i18n.New("terminal.hint.cancel"))
}

// newShapeMenu returns the menu of common partitions around one node, such as a bridge.
func newShapeMenu(m *Model, centre protocols.NodeID) *menu {
	t := m.tree().Started()
	shapes := m.newEntryMenu(i18n.New("terminal.menu.partition", "Node", t.NodeNames()[centre-1]), t.PartitionPresets(centre))
	shapes.extraHint = i18n.New("terminal.hint.other-node")
	shapes.extraKeys = map[string]func() tea.Cmd{"o": func() tea.Cmd {
		m.overlay = newShapeMenu(m, centre%protocols.NodeID(len(t.NodeNames()))+1)
		return nil
	}}
	return shapes
}

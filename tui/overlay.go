package tui

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"charm.land/bubbles/v2/textinput"
	tea "charm.land/bubbletea/v2"
)

// overlay is what lies over the body of the screen and gets the keys: a list to
// choose from, a text to read, a line to type.
type overlay interface {
	press(m *Model, key tea.KeyPressMsg) tea.Cmd
	// lines fills a box of a size; the first of them is a heading.
	lines(m *Model, width, height int) []string
	// hint is the footer while it is there.
	hint() string
}

// choice is one entry of a chooser; why, if not "", says why it cannot be chosen, and head
// is the heading above it and those that follow.
type choice struct {
	text, why, head string
	then            func() tea.Cmd
}

// chooser is a list of which one entry is chosen.
type chooser struct {
	title   string
	choices []choice
	at      int // of those that the filter leaves
	// typing: letters go to the filter, and do not act as keys.
	typing bool
	filter string
	// other takes keys that a list does not know; nil if none do anything.
	other func(key string) (cmd tea.Cmd, done bool)
	keys  string // what they do, for the footer
}

// left returns the entries that contain the filter's words.
func (c *chooser) left() []choice {
	words := strings.Fields(strings.ToLower(c.filter))
	return slices.DeleteFunc(slices.Clone(c.choices), func(one choice) bool {
		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(searchable(one.text), word) })
	})
}

func (c *chooser) press(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	key, letters := msg.String(), []rune(c.filter)
	if c.other != nil {
		if cmd, done := c.other(key); done {
			return cmd
		}
	}
	left := c.left()
	switch {
	case key == "down" || key == "j" && !c.typing:
		c.at = min(c.at+1, len(left)-1)
	case key == "up" || key == "k" && !c.typing:
		c.at = max(c.at-1, 0)
	case key == "home" || key == "g" && !c.typing:
		c.at = 0
	case key == "end" || key == "G" && !c.typing:
		c.at = len(left) - 1
	case key == "esc" || key == "q" && !c.typing:
		m.overlay = nil
	case key == "enter" && len(left) > 0:
		return c.choose(m, left[c.at])
	case key == "backspace" && len(letters) > 0:
		c.filter, c.at = string(letters[:len(letters)-1]), 0
	case c.typing:
		c.filter, c.at = c.filter+msg.Text, 0
	case len(key) == 1 && key >= "1" && key <= "9" && int(key[0]-'0') <= len(left):
		c.at = int(key[0] - '1')
		return c.choose(m, left[c.at])
	}
	return nil
}

func (c *chooser) choose(m *Model, one choice) tea.Cmd {
	if one.why != "" {
		m.message = "not possible: " + one.why
		return nil
	}
	m.overlay = nil
	if one.then == nil {
		return nil
	}
	return one.then()
}

func (c *chooser) lines(m *Model, width, height int) []string {
	title := m.theme.strong.Render(m.say(c.title))
	if c.typing {
		title += m.say("  type to filter: ") + c.filter + "▏"
	}
	var lines []string
	at, head := 0, ""
	for i, one := range c.left() {
		if i > c.at+height { // the rest is out of sight
			break
		}
		if one.head != head {
			head = one.head
			lines = append(lines, m.theme.strong.Render(m.say(head)))
		}
		text := m.say(one.text)
		if !c.typing && c.choices[0].head == "" { // a digit chooses it
			text = fmt.Sprintf("%-2s%s", map[bool]string{true: strconv.Itoa(i + 1)}[i < 9], text)
		}
		if one.why != "" {
			text += " – " + m.say(one.why)
		}
		if i == c.at {
			at = len(lines)
		}
		if !c.typing {
			text = fit(text, width-4)
		}
		for k, piece := range folded(text, width-4) {
			if k == 0 {
				lines = append(lines, m.line(piece, i == c.at, one.why != "", width))
			} else {
				lines = append(lines, "    "+piece)
			}
		}
	}
	first := max(0, min(at-(height-1)/2, len(lines)-(height-1)))
	return append([]string{title}, lines[first:]...)
}

func (c *chooser) hint() string {
	if c.typing {
		return "type to filter  ↓ ↑ move  enter choose  esc close" + c.keys
	}
	return "↓ ↑ move  enter choose  esc close" + c.keys
}

// line is one entry of a list: a pointer and inverse colours show the one that is
// selected, a cross the one that is not possible.
func (m *Model) line(text string, selected, impossible bool, width int) string {
	lead := "  "
	switch {
	case selected && impossible:
		lead = "▸×"
	case selected:
		lead = "▸ "
	case impossible:
		lead = " ×"
	}
	text = fit(lead+text, width)
	switch {
	case selected:
		return m.theme.selected.Render(text)
	case impossible:
		return m.theme.faint.Render(text)
	}
	return text
}

// reader is a text to read. If it asks for a letter, that is given to then.
type reader struct {
	title, text string
	top         int
	then        func(letter string) tea.Cmd
}

func (r *reader) press(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch key := msg.String(); {
	case r.then != nil && len(key) == 1:
		m.overlay = nil
		return r.then(key)
	case key == "j" || key == "down":
		r.top++
	case key == "k" || key == "up":
		r.top = max(0, r.top-1)
	default:
		m.overlay = nil
	}
	return nil
}

func (r *reader) lines(m *Model, width, height int) []string {
	all := folded(r.text, width)
	r.top = max(0, min(r.top, len(all)-height+1))
	return append([]string{m.theme.strong.Render(m.say(r.title))}, all[r.top:]...)
}

func (r *reader) hint() string {
	if r.then != nil {
		return "a letter  esc close"
	}
	return "j k scroll  any other key: back"
}

// prompt is a line to type. It takes the footer; the screen stays as it is.
type prompt struct {
	input textinput.Model
	then  func(text string) tea.Cmd
}

// ask has a line typed.
func (m *Model) ask(lead, text string, then func(string) tea.Cmd) tea.Cmd {
	input := textinput.New()
	input.Prompt = m.say(lead)
	input.SetValue(text)
	input.SetVirtualCursor(true)
	input.Focus() // its command would have the cursor blink
	m.overlay = &prompt{input: input, then: then}
	return nil
}

func (p *prompt) press(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch msg.String() {
	case "esc":
		m.overlay = nil
		return nil
	case "enter":
		m.overlay = nil
		return p.then(strings.TrimSpace(p.input.Value()))
	}
	p.typed(msg)
	return nil
}

// typed handles a key, or what was pasted.
func (p *prompt) typed(msg tea.Msg) { p.input, _ = p.input.Update(msg) }

func (p *prompt) lines(*Model, int, int) []string { return nil }

func (p *prompt) hint() string { return "" }

// newHelp is the list of all keys. Choosing one presses it.
func newHelp(m *Model) *chooser {
	c := &chooser{title: "keys", typing: true}
	for i, area := range [][]binding{moveKeys(), interveneKeys(), viewKeys()} {
		for _, b := range area {
			c.choices = append(c.choices, choice{
				text: m.theme.key.Render(fit(b.shown(), 7)) + " " + m.say(b.help), head: []string{"move", "intervene", "view"}[i],
				then: func() tea.Cmd { return m.act(strings.Fields(b.keys)[0]) },
			})
		}
	}
	return c
}

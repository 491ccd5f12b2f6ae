package tui

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"charm.land/bubbles/v2/textinput"
	tea "charm.land/bubbletea/v2"
	"charm.land/lipgloss/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// An Overlay is a menu, a text or a prompt that temporarily receives all keys. Menus and texts cover
// the panels; a prompt replaces only the footer.
type Overlay interface {
	// HandleKey reacts to a key. The overlay closes itself by setting m.overlay to nil.
	HandleKey(m *Model, key tea.KeyPressMsg) tea.Cmd
	// Lines draws the overlay into a box of the given size, beginning with its title. It returns nil if the panels stay visible.
	Lines(m *Model, width, height int) []string
	// Footer returns the last line of the screen while the overlay is open.
	Footer(m *Model) string
}

// Cover shows an Overlay of another package, or none. The methods that follow are what that needs.
func (m *Model) Cover(o Overlay) { m.overlay = o }

// Context ends when the program does.
func (m *Model) Context() context.Context { return m.ctx }

// Controller holds the notice in the footer, the user's progress and the language.
func (m *Model) Controller() *stepper.Controller { return m.controller }

// SetExitText replaces what is printed after the screen has closed.
func (m *Model) SetExitText(text string) { m.exitText = text }

// Styles holds some of the theme's styles.
type Styles struct{ Faint, Strong, Key, Violated lipgloss.Style }

func (m *Model) Styles() Styles {
	return Styles{m.theme.faint, m.theme.strong, m.theme.key, m.theme.violated}
}

// SceneLines draws the nodes and the clients of a scene. legend explains the symbols in their logs.
func (m *Model) SceneLines(scene *stepper.Scene, width int) (lines []string, legend string) {
	return slices.Concat(m.nodeLines(scene, width, true), m.clientLines(scene, width)), m.pictureLegend(scene)
}

// An Entry is one line of a menu, such as the table of contents.
type Entry struct {
	Text    string
	Heading string         // Heading is shown above each run of items that share it.
	refusal i18n.Message   // refusal, if not empty, says why the item cannot be chosen.
	Choose  func() tea.Cmd // Choose is nil if choosing the item only closes the menu.
}

// menu is an overlay with a list of items, of which the user chooses one.
type menu struct {
	title  i18n.Message
	items  []Entry
	cursor int // cursor is an index into visibleItems.
	// If searchable is true, letters are added to query instead of acting as keys.
	searchable bool
	query      string
	// extraKeys holds the actions of keys that take precedence over the usual ones.
	extraKeys map[string]func() tea.Cmd
	extraHint i18n.Message // extraHint describes the extra keys in the footer.
}

// visibleItems returns the menu's items that contain all words of the search query that the user
// has typed.
func (u *menu) visibleItems() []Entry {
	words := strings.Fields(strings.ToLower(u.query))
	return slices.DeleteFunc(slices.Clone(u.items), func(item Entry) bool {
		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(plainLowerCase(item.Text), word) })
	})
}

// HandleKey moves the cursor, edits the search query, chooses an item or closes the menu.
func (u *menu) HandleKey(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	key, query := msg.String(), []rune(u.query)
	if handle := u.extraKeys[key]; handle != nil {
		return handle()
	}
	items := u.visibleItems()
	switch {
	case key == "down" || key == "j" && !u.searchable:
		u.cursor = min(u.cursor+1, len(items)-1)
	case key == "up" || key == "k" && !u.searchable:
		u.cursor = max(u.cursor-1, 0)
	case key == "home" || key == "g" && !u.searchable:
		u.cursor = 0
	case key == "end" || key == "G" && !u.searchable:
		u.cursor = len(items) - 1
	case key == "esc" || key == "q" && !u.searchable:
		m.overlay = nil
	case key == "enter" && len(items) > 0:
		return m.chooseItem(items[u.cursor])
	case key == "backspace" && len(query) > 0:
		u.query, u.cursor = string(query[:len(query)-1]), 0
	case u.searchable:
		u.query, u.cursor = u.query+msg.Text, 0
	case len(key) == 1 && key >= "1" && key <= "9" && int(key[0]-'0') <= len(items):
		u.cursor = int(key[0] - '1')
		return m.chooseItem(items[u.cursor])
	}
	return nil
}

// chooseItem closes the menu and performs the item's action. If that action is impossible, the menu
// stays open.
func (m *Model) chooseItem(item Entry) tea.Cmd {
	if !item.refusal.IsZero() {
		m.controller.Refuse(item.refusal)
		return nil
	}
	m.overlay = nil
	if item.Choose == nil {
		return nil
	}
	return item.Choose()
}

// Lines draws the menu's title and as many of its items as fit into the given size.
func (u *menu) Lines(m *Model, width, height int) []string {
	title := m.theme.strong.Render(m.render(u.title))
	if u.searchable {
		title += "  " + m.render(i18n.New("terminal.menu.query", "Query", u.query+"▏"))
	}
	var lines []string
	cursorLine, heading := 0, ""
	for i, item := range u.visibleItems() {
		if i > u.cursor+height { // The remaining items are below the screen.
			break
		}
		if item.Heading != heading {
			heading = item.Heading
			lines = append(lines, m.theme.strong.Render(heading))
		}
		if i == u.cursor {
			cursorLine = len(lines)
		}
		wrapped := WrapStyled(u.itemText(m, item, i, width-4), width-4)
		for k, text := range wrapped {
			if k == 0 {
				lines = append(lines, m.ListLine(text, i == u.cursor, !item.refusal.IsZero(), width))
			} else {
				lines = append(lines, "    "+text)
			}
		}
	}
	first := max(0, min(cursorLine-(height-1)/2, len(lines)-(height-1)))
	return append([]string{title}, lines[first:]...)
}

// itemText returns the text of the i-th visible menu item, with the digit key that chooses it and,
// if it cannot be chosen, the reason. In a searchable menu the text may exceed the given width, and
// is wrapped by the caller.
func (u *menu) itemText(m *Model, item Entry, i, width int) string {
	text := item.Text
	if !item.refusal.IsZero() {
		text += " – " + m.render(item.refusal)
	}
	switch {
	case u.searchable:
		return text
	case item.Heading != "":
		return Fit(text, width)
	case i < 9:
		return Fit(strconv.Itoa(i+1)+" "+text, width)
	}
	return Fit("  "+text, width)
}

// Footer returns the last line of the screen while the menu is open.
func (u *menu) Footer(m *Model) string {
	hint := m.render(i18n.New("terminal.hint.menu")) + "  " + m.render(u.extraHint)
	if u.searchable {
		hint = m.render(i18n.New("terminal.hint.search")) + "  " + hint
	}
	return m.theme.faint.Render(hint)
}

// ListLine draws one line of a menu or of the list of pending events. The selected line has a
// pointer and inverted colours. A line whose action is currently impossible is marked with a cross.
func (m *Model) ListLine(text string, selected, impossible bool, width int) string {
	switch {
	case selected && impossible:
		return m.theme.selected.Render(Fit("▸×"+text, width))
	case selected:
		return m.theme.selected.Render(Fit("▸ "+text, width))
	case impossible:
		return m.theme.faint.Render(Fit(" ×"+text, width))
	}
	return Fit("  "+text, width)
}

// textViewer is a pop-up with a text that the user can scroll.
type textViewer struct {
	title i18n.Message
	text  string
	top   int // top is the index of the first visible line.
	// onLetter, if not nil, is called with the next letter that the user types.
	onLetter func(letter string) tea.Cmd
}

// HandleKey scrolls the text in this pop-up or closes the pop-up. If the callback v.onLetter is
// set, a letter that the user types is passed to it.
func (v *textViewer) HandleKey(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch key := msg.String(); {
	case v.onLetter != nil && len(key) == 1:
		m.overlay = nil
		return v.onLetter(key)
	case key == "j" || key == "down":
		v.top++
	case key == "k" || key == "up":
		v.top = max(0, v.top-1)
	default:
		m.overlay = nil
	}
	return nil
}

// Lines draws a pop-up of scrollable text in a box of the given width and height: its title, and
// the part of the text that is scrolled into view.
func (v *textViewer) Lines(m *Model, width, height int) []string {
	lines := WrapStyled(v.text, width)
	v.top = max(0, min(v.top, len(lines)-height+1))
	return append([]string{m.theme.strong.Render(m.render(v.title))}, lines[v.top:]...)
}

// Footer returns the hint on which keys to press that is shown in the screen's last line while this
// text pop-up is open.
func (v *textViewer) Footer(m *Model) string {
	if v.onLetter != nil {
		return m.theme.faint.Render(m.render(i18n.New("terminal.hint.letter")))
	}
	return m.theme.faint.Render(m.render(i18n.New("terminal.hint.scroll")))
}

// prompt lets the user type one line in place of the screen's footer. It receives all keys while it
// is open.
type prompt struct {
	input  textinput.Model
	submit func(text string) tea.Cmd
}

// newPrompt returns a prompt with a label and an initial text. It calls submit when the user presses enter.
func newPrompt(label, text string, submit func(text string) tea.Cmd) *prompt {
	input := textinput.New()
	input.Prompt = label
	input.SetValue(text)
	input.SetVirtualCursor(true)
	input.Focus() // The command that Focus returns is dropped, so that the cursor does not blink.
	return &prompt{input: input, submit: submit}
}

// HandleKey edits the typed line, submits it or cancels the prompt.
func (p *prompt) HandleKey(m *Model, msg tea.KeyPressMsg) tea.Cmd {
	switch msg.String() {
	case "esc":
		m.overlay = nil
	case "enter":
		m.overlay = nil
		return p.submit(strings.TrimSpace(p.input.Value()))
	default:
		p.edit(msg)
	}
	return nil
}

// edit passes a key or pasted text to the input field.
func (p *prompt) edit(msg tea.Msg) { p.input, _ = p.input.Update(msg) }

// Lines returns the lines to draw over the debugger's panels. A prompt for text input covers no
// panel, so the result is nil.
func (p *prompt) Lines(*Model, int, int) []string { return nil }

// Footer draws the input field, as the last line of the screen.
func (p *prompt) Footer(m *Model) string {
	p.input.SetWidth(max(1, m.width-Columns(p.input.Prompt)-1))
	return p.input.View()
}

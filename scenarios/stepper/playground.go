package stepper

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Playground describes one cluster or two in which nothing is planned: all requests and faults are the user's.
type Playground struct {
	// Question is QuestionTransfers, or "" for replicas in a partition.
	Question string `json:"question,omitempty"`
	// Nodes is the size of each cluster.
	Nodes int `json:"nodes,string"`
	// Protocol is the first design: the ID of a protocols.Variant, or else the name of a protocol.
	Protocol string `json:"protocol"`
	// Settings holds the parameters of that design which the user has changed, as in "r=1 w=1".
	Settings string `json:"settings"`
	// Versus is like Protocol for the second design. It is "" if there is one cluster.
	Versus string `json:"versus"`
	// VersusSettings is like Settings for the second design.
	VersusSettings string `json:"versus-settings"`
}

// PlaygroundName is the name of a playground's scenario.
const PlaygroundName = "playground"

const (
	minPlaygroundNodes = 2
	maxPlaygroundNodes = 7
	// playgroundKey is the key that the user writes, unless a scenario has one of its own.
	playgroundKey = "x"
	// restTime is how long a playground takes to react to a request or a fault. It is longer than an
	// election, and than a client's timeout.
	restTime = 5 * time.Second
)

// clientNames holds the name of the client that begins at each node of a playground.
var clientNames = [maxPlaygroundNodes]string{"ann", "bob", "cho", "dee", "eli", "fay", "gus"}

// DefaultPlayground returns five nodes of an AP design beside five of a CP design.
func DefaultPlayground() Playground {
	return Playground{Nodes: 5, Protocol: "async-primary-backup", Versus: "zab"}
}

// ContrastingPlayground returns the first playground of a design's question, with that design in place of the one that is most like it.
func ContrastingPlayground(d Design) Playground {
	p := DefaultPlayground()
	if d.Question() == QuestionTransfers {
		p = TransfersPlayground()
	}
	if d.CAP == "AP" || d.ID == p.Protocol {
		p.Protocol = d.ID
	} else {
		p.Versus = d.ID
	}
	return p
}

// Design is a protocol in one of the configurations that it declares.
type Design struct {
	// Variant is that configuration. Its ID is the value for Playground.Protocol.
	protocols.Variant
	protocol protocols.Protocol
}

// Question returns the value of Playground.Question under which the design is offered.
func (d *Design) Question() string {
	if d.protocol.Sharded {
		return QuestionTransfers
	}
	return ""
}

const familyACID, familyBASE = "ACID", "BASE"

// family says whether a design for transfers commits them atomically. It is "" for any other design.
func (d *Design) family() string {
	switch {
	case d.Question() != QuestionTransfers:
		return ""
	case d.protocol.HasInvariant("ac1"):
		return familyACID
	}
	return familyBASE
}

// Label names the design in menus, with its family or its class in the terms of CAP.
func (d *Design) Label() i18n.Message {
	return i18n.New("playground.design", "Title", d.name(), "Settings", cmp.Or(d.family(), d.CAP))
}

func (d *Design) name() i18n.Message { return i18n.Lookup("report.variant."+d.ID+".title", d.Title) }

// Designs returns the designs that the playground offers, which are the variants that a report compares.
func Designs(lab *scenarios.Lab) (designs []Design) {
	for _, protocol := range lab.Protocols() {
		for _, v := range protocol.Lab.Variants {
			designs = append(designs, Design{v, protocol})
		}
	}
	slices.SortStableFunc(designs, func(a, b Design) int { return cmp.Compare(a.Question(), b.Question()) })
	return designs
}

// QuestionFor returns the value of Playground.Question that suits all the given designs or protocols.
func QuestionFor(lab *scenarios.Lab, ids ...string) string {
	for _, id := range ids {
		if d, _ := (choice{id: id}).resolve(lab, len(transferAccounts)); id != "" && d.Question() != QuestionTransfers {
			return ""
		}
	}
	return QuestionTransfers
}

// choice is a design with the user's settings, as a Playground has it.
type choice struct{ id, settings string }

func (p Playground) choices() []choice {
	if p.Versus == "" {
		return []choice{{p.Protocol, p.Settings}}
	}
	return []choice{{p.Protocol, p.Settings}, {p.Versus, p.VersusSettings}}
}

// withChoices returns p with one design or two.
func (p Playground) withChoices(choices ...choice) Playground {
	choices = append(slices.Clone(choices), choice{})
	return Playground{p.Question, p.Nodes, choices[0].id, choices[0].settings, choices[1].id, choices[1].settings}
}

// withChoice returns p with another design at the given index, which may be that of a second design to add.
func (p Playground) withChoice(index int, c choice) Playground {
	choices := append(p.choices(), choice{})[:2]
	choices[index] = c
	return p.withChoices(choices...)
}

// experiment is a Playground whose names have been resolved.
type experiment struct {
	Playground
	designs []chosenDesign
}

// chosenDesign is a design with the user's settings.
type chosenDesign struct {
	Design
	// parameters holds the values of the design and of the user, and changed names those of the user that differ.
	parameters map[string]string
	changed    []string
	// isBare is true if the user has named the protocol, and none of its variants.
	isBare bool
}

// resolve looks up a design, and combines its parameters with the user's.
func (c choice) resolve(lab *scenarios.Lab, nodes int) (d chosenDesign, refusal i18n.Message) {
	designs, all := Designs(lab), lab.Protocols()
	if at := slices.IndexFunc(designs, func(d Design) bool { return d.ID == c.id }); at >= 0 {
		d.Design = designs[at]
	} else if at := slices.IndexFunc(all, func(p protocols.Protocol) bool { return p.Name == c.id }); at >= 0 {
		d.Design, d.isBare = Design{protocols.Variant{ID: c.id, Title: c.id}, all[at]}, true
	} else {
		return d, i18n.New("playground.no-protocol", "Protocol", c.id, "Protocols", i18n.List(lab.Catalog.Names()...))
	}
	declared, err := spec.Decode[map[string]string](c.id, []byte("{"+d.Parameters+"}"))
	if err != nil {
		return d, i18n.Plain(err.Error())
	}
	d.parameters = map[string]string{}
	maps.Copy(d.parameters, declared)
	if resize := d.protocol.Lab.Resize; resize != nil {
		resize(d.parameters, nodes)
	}
	settings := protocols.ParseSettings(c.settings)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if settings[name] != d.valueOf(name) || settings[name] == "" {
			d.parameters[name], d.changed = settings[name], append(d.changed, name)
		}
	}
	return d, refusal
}

// valueOf returns the value of a parameter, or "" if the protocol has no such parameter.
func (d *chosenDesign) valueOf(name string) string {
	at := slices.IndexFunc(d.protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == name })
	if value, isSet := d.parameters[name]; isSet || at < 0 {
		return value
	}
	return d.protocol.Parameters[at].Default
}

// title names the design. With changed settings, the variant's name might contradict them.
func (d *chosenDesign) title() i18n.Message {
	settings := d.changed
	if d.isBare && d.Question() == QuestionTransfers {
		settings = slices.Compact(slices.Concat(d.protocol.Lab.Settings, settings))
	} else if d.changed == nil {
		return d.name()
	}
	name := i18n.Lookup("playground.protocol."+d.protocol.Name, d.protocol.Name)
	return i18n.New("playground.design", "Title", name, "Settings", d.describeValues(settings))
}

// class returns the design's family, or else its class in the terms of CAP, which is unknown once the user has changed it.
func (d *chosenDesign) class() string {
	if d.changed != nil {
		return d.family()
	}
	return cmp.Or(d.family(), d.CAP)
}

// describeSettings returns Cluster.Settings. The title of a design for transfers says it all.
func (d *chosenDesign) describeSettings() i18n.Message {
	if d.Question() == QuestionTransfers {
		return i18n.Message{}
	}
	return d.describeValues(d.protocol.Lab.Settings)
}

func (d *chosenDesign) describeValues(names []string) i18n.Message {
	var values []i18n.Message
	for _, name := range names {
		values = append(values, describeSetting(name, d.valueOf(name)))
	}
	return i18n.List(values...)
}

// describeSetting returns the words for a parameter's value, or else a text such as "R=2".
func describeSetting(name, value string) i18n.Message {
	return i18n.Lookup("playground.value."+name+"."+value, strings.ToUpper(name)+"="+value)
}

// Source returns the source of the playground's runs, or the reason why there is no such playground. The runs
// begin with the given interventions.
func (p Playground) Source(lab *scenarios.Lab, seed uint64, interventions ...trace.Intervention) (source *Source, refusal i18n.Message) {
	if p.Nodes < minPlaygroundNodes || p.Nodes > maxPlaygroundNodes {
		return nil, i18n.New("playground.size", "Min", minPlaygroundNodes, "Max", maxPlaygroundNodes)
	}
	if p.Question != "" && (p.Question != QuestionTransfers || p.Nodes != len(transferAccounts)) {
		return nil, i18n.New("playground.no-question", "Transfers", QuestionTransfers, "Nodes", len(transferAccounts))
	}
	if p.Versus == "" && p.VersusSettings != "" {
		return nil, i18n.New("playground.no-second-design")
	}
	e := &experiment{Playground: p}
	for _, c := range p.choices() {
		d, refusal := c.resolve(lab, p.Nodes)
		if !refusal.IsZero() {
			return nil, refusal
		}
		if d.family() == familyBASE && p.Question != QuestionTransfers {
			return nil, i18n.New("playground.only-transfers", "Design", d.title())
		}
		e.designs = append(e.designs, d)
	}
	document := slices.Concat(spec.Mapping{"name", PlaygroundName}, e.describeClusters(nil), spec.Mapping{"until", 2 * restTime, "runs", e.describeRuns()})
	scenario, err := lab.Parse(PlaygroundName, strings.NewReader(document.YAML()))
	if err != nil {
		return nil, i18n.Plain(err.Error())
	}
	source = &Source{Lab: lab, Scenario: scenario, Seed: seed, experiment: e, title: i18n.New("playground.title")}
	source.Interventions = map[string][]trace.Intervention{scenario.Runs[0].Name: interventions}
	return source, refusal
}

// IsPlayground reports whether s comes from Playground.Source.
func (s *Source) IsPlayground() bool { return s.experiment != nil }

// Playground returns the playground that s comes from, or else the zero value.
func (s *Source) Playground() Playground {
	if !s.IsPlayground() {
		return Playground{}
	}
	return s.experiment.Playground
}

// Setting is one thing about the clusters that the user can choose.
type Setting struct {
	// Name is "protocol", "size", "question", "beside" or the name of a parameter.
	Name string
	// Cluster is the position of the cluster on the screen, from 1, or 0 if the setting is for both.
	Cluster int
	// Label names the setting for the user.
	Label i18n.Message
	// Choices holds a command for each value that suits the other settings. One of them is current.
	Choices []MenuEntry
}

// Settings returns what the user can choose: a playground's designs and size, or which run of a scenario is
// shown beside the current one.
func (c *Controller) Settings() []Setting {
	t := c.Tree
	if t.IsPlayground() {
		return c.settings.get(t.Source, t.listSettings)
	}
	if len(t.Runs()) < 2 || !t.IsSimulated() {
		return nil
	}
	other := t.Branch().beside
	setting := Setting{Name: "beside", Label: i18n.New("playground.setting.beside")}
	setting.Choices = []MenuEntry{{Label: i18n.New("playground.alone"), Command: Command{Name: ShowBeside}, IsCurrent: other == nil}}
	for i, run := range t.Scenario.Runs {
		if i != t.RunIndex() && (t.TracedRuns == nil || slices.Contains(t.TracedRuns, run.Name)) {
			label := i18n.New("playground.beside", "Title", cmp.Or(run.Title, run.Name))
			setting.Choices = append(setting.Choices, MenuEntry{Label: label, Command: Command{Name: ShowBeside, Text: run.Name}, IsCurrent: other != nil && other.runIndex == i})
		}
	}
	return []Setting{setting}
}

// offer adds a choice to a setting of the playground s, unless there is no such playground as p.
func (s *Source) offer(setting *Setting, label i18n.Message, p Playground, isCurrent bool) (isValid bool) {
	if _, refusal := p.Source(s.Lab, s.Seed); !refusal.IsZero() {
		return false
	}
	setting.Choices = append(setting.Choices, MenuEntry{Label: label, Command: Command{Name: ChangePlayground, Playground: p}, IsCurrent: isCurrent})
	return true
}

func (s *Source) listSettings() []Setting {
	e := s.experiment
	settings := []Setting{s.designSetting(0), s.designSetting(1)}
	for i := range e.designs {
		settings = append(settings, s.parameterSettings(i)...)
	}
	question := Setting{Name: "question", Label: i18n.New("playground.setting.question")}
	for _, p := range []Playground{DefaultPlayground(), TransfersPlayground()} {
		s.offer(&question, i18n.New("playground.question."+cmp.Or(p.Question, "replicas")), p, p.Question == e.Question)
	}
	if s.IsAboutTransfers() {
		return append(settings, question)
	}
	size := Setting{Name: "size", Label: i18n.New("playground.setting.size")}
	for nodes := minPlaygroundNodes; nodes <= maxPlaygroundNodes; nodes++ {
		label, p := i18n.New("playground.nodes", "Nodes", nodes), e.Playground
		if p.Nodes = nodes; !s.offer(&size, label, p, nodes == e.Nodes) {
			s.offer(&size, label, Playground{Nodes: nodes, Protocol: p.Protocol, Versus: p.Versus}, false)
		}
	}
	return append(settings, size, question)
}

// designSetting returns the setting that chooses the design with the given index, or none if there is another.
func (s *Source) designSetting(index int) Setting {
	e := s.experiment
	designs := slices.DeleteFunc(Designs(s.Lab), func(d Design) bool { return d.Question() != e.Question })
	setting, current := Setting{Name: "protocol", Cluster: index + 1, Label: i18n.New("playground.setting.protocol")}, ""
	if index < len(e.designs) {
		current = e.designs[index].ID
		if !slices.ContainsFunc(designs, func(d Design) bool { return d.ID == current }) {
			designs = append(designs, e.designs[index].Design)
		}
	}
	for _, d := range designs {
		label := d.Label()
		if d.ID == current && e.designs[index].changed != nil {
			s.offer(&setting, e.designs[index].title(), e.Playground, true)
		}
		s.offer(&setting, label, e.withChoice(index, choice{id: d.ID}), d.ID == current && e.designs[index].changed == nil)
	}
	if other := 1 - index; other < len(e.designs) {
		s.offer(&setting, i18n.New("playground.none"), e.withChoices(e.choices()[other]), current == "")
	}
	return setting
}

// parameterSettings returns a setting for each parameter of the design with the given index that the user can choose.
func (s *Source) parameterSettings(index int) (settings []Setting) {
	e := s.experiment
	d, current := &e.designs[index], e.choices()[index]
	for _, parameter := range d.protocol.Parameters {
		name, values := parameter.Name, parameter.Choices
		if !slices.Contains(d.protocol.Lab.Settings, name) {
			continue
		}
		for count := 1; count <= e.Nodes && parameter.Choices == nil; count++ {
			values = append(values, strconv.Itoa(count))
		}
		others := slices.DeleteFunc(strings.Fields(current.settings), func(setting string) bool { return strings.HasPrefix(setting, name+"=") })
		setting := Setting{Name: name, Cluster: index + 1, Label: i18n.Lookup("playground.setting."+name, name)}
		for _, value := range values {
			changed := choice{current.id, strings.Join(append(slices.Clip(others), name+"="+value), " ")}
			s.offer(&setting, describeSetting(name, value), e.withChoice(index, changed), value == d.valueOf(name))
		}
		settings = append(settings, setting)
	}
	return settings
}

// OpenPlayground returns the tasks that open a new playground, with the seed of the current source.
func (c *Controller) OpenPlayground(p Playground) []Task {
	source, refusal := p.Source(c.Source.Lab, c.Source.Seed)
	if c.Source.Mutant != "" {
		refusal = i18n.New("playground.no-mutant")
	}
	if !refusal.IsZero() {
		c.Notice = refusal
		return nil
	}
	c.Source, c.ChosenLevel = source, ""
	return c.Open(0, 0)
}

// changePlayground executes the command ChangePlayground.
func (c *Controller) changePlayground(p Playground) []Task {
	t := c.Tree
	own := t.Branch().Interventions
	interventions, _ := portable(slices.DeleteFunc(slices.Clone(own), func(i trace.Intervention) bool { return !waitsForTime(&i) }))
	source, refusal := p.Source(t.Lab, t.Seed)
	switch {
	case !t.IsPlayground():
		c.Refuse(i18n.New("stepper.refusal.no-playground"))
	case !refusal.IsZero():
		c.Notice = refusal
	case p.Nodes != t.experiment.Nodes || p.Question != t.experiment.Question: // The requests and faults name nodes and keys.
		return c.replaceBranch(source.newRoot(0, source.Scenario.Runs[0].Beside, nil))
	default:
		if len(interventions) < len(own) {
			c.Notice = i18n.New("stepper.notice.left-out")
		}
		return c.replaceBranch(source.newRoot(0, source.Scenario.Runs[0].Beside, interventions))
	}
	return nil
}

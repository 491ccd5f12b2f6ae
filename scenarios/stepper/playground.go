package stepper

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Playground describes a cluster in which nothing is planned: all requests and faults are the user's.
type Playground struct {
	// Protocol is the ID of a protocols.Variant, or else the name of a protocol.
	Protocol string `json:"protocol"`
	// Nodes is the size of the cluster.
	Nodes int `json:"nodes,string"`
	// Settings holds the parameters that the user has changed, as in "r=1 w=1".
	Settings string `json:"settings"`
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

// Design is a protocol in one of the configurations that it declares.
type Design struct {
	// ID is the value for Playground.Protocol.
	ID string
	// Title names the design in menus.
	Title i18n.Message

	protocol   protocols.Protocol
	parameters string // as in protocols.Variant
}

// Designs returns the designs that the playground offers, which are the variants that a report compares.
func Designs(lab *scenarios.Lab) (designs []Design) {
	for _, protocol := range lab.Catalog {
		for _, v := range protocol.Lab.Variants {
			designs = append(designs, Design{v.ID, i18n.Lookup("report.variant."+v.ID+".title", v.Title), protocol, v.Parameters})
		}
	}
	return designs
}

// DefaultPlayground returns five nodes of the first design.
func DefaultPlayground(lab *scenarios.Lab) Playground {
	return Playground{Protocol: Designs(lab)[0].ID, Nodes: 5}
}

// cluster is a Playground whose names have been resolved.
type cluster struct {
	Playground
	design     Design
	parameters map[string]string
}

// resolve looks up the design of p, and combines its parameters with the user's.
func (p Playground) resolve(lab *scenarios.Lab) (c cluster, refusal i18n.Message) {
	c.Playground = p
	designs := Designs(lab)
	if at := slices.IndexFunc(designs, func(d Design) bool { return d.ID == p.Protocol }); at >= 0 {
		c.design = designs[at]
	} else if protocol, err := lab.Catalog.Lookup(p.Protocol); err == nil {
		c.design = Design{ID: p.Protocol, Title: i18n.Plain(p.Protocol), protocol: protocol}
	} else {
		return c, i18n.New("playground.no-protocol", "Protocol", p.Protocol, "Protocols", i18n.List(lab.Catalog.Names()...))
	}
	if p.Nodes < minPlaygroundNodes || p.Nodes > maxPlaygroundNodes {
		return c, i18n.New("playground.size", "Min", minPlaygroundNodes, "Max", maxPlaygroundNodes)
	}
	declared, err := spec.Decode[map[string]string](p.Protocol, []byte("{"+c.design.parameters+"}"))
	if err != nil {
		return c, i18n.Plain(err.Error())
	}
	c.parameters = map[string]string{}
	maps.Copy(c.parameters, declared)
	if resize := c.design.protocol.Lab.Resize; resize != nil {
		resize(c.parameters, p.Nodes)
	}
	maps.Copy(c.parameters, protocols.ParseSettings(p.Settings))
	return c, refusal
}

// document returns the part of a scenario file that describes the cluster. The accounts a and z are at
// the ends of the alphabet, so that a transfer spans two shards.
func (c *cluster) document() spec.Mapping {
	var parameters spec.Mapping
	for _, name := range slices.Sorted(maps.Keys(c.parameters)) {
		parameters = append(parameters, name, c.parameters[name])
	}
	return spec.Mapping{
		"protocol", c.design.protocol.Name,
		"parameters", parameters,
		"cluster",
		spec.Mapping{"nodes", c.Nodes, "tick", 100 * time.Millisecond},
		"links",
		spec.Mapping{"delay", spec.Mapping{"uniform", []time.Duration{8 * time.Millisecond, 12 * time.Millisecond}}},
		"clients",
		[]spec.Mapping{{"count", c.Nodes, "timeout", runner.RequestTimeout}},
		"initial",
		spec.Mapping{playgroundKey, "old", "a", 100, "z", 100},
	}
}

// Source returns the source of the playground's run, or the reason why there is no such playground.
func (p Playground) Source(lab *scenarios.Lab, seed uint64) (source *Source, refusal i18n.Message) {
	c, refusal := p.resolve(lab)
	if !refusal.IsZero() {
		return nil, refusal
	}
	document := append(c.document(), "name", PlaygroundName, "until", 3*restTime)
	scenario, err := lab.Parse(PlaygroundName, strings.NewReader(document.YAML()))
	if err != nil {
		return nil, i18n.Plain(err.Error())
	}
	return &Source{Lab: lab, Scenario: scenario, Seed: seed, cluster: &c, title: i18n.New("page.playground.title")}, refusal
}

// IsPlayground reports whether s comes from Playground.Source.
func (s *Source) IsPlayground() bool { return s.cluster != nil }

// Playground returns the playground that s comes from, or else the zero value.
func (s *Source) Playground() Playground {
	if !s.IsPlayground() {
		return Playground{}
	}
	return s.cluster.Playground
}

// DescribeDesign names a playground's protocol with the values of its settings.
func (s *Source) DescribeDesign() i18n.Message {
	c := s.cluster
	var values []i18n.Message
	for _, parameter := range c.settings() {
		values = append(values, describeSetting(parameter.Name, c.valueOf(parameter)))
	}
	// A variant's title would repeat or contradict a setting.
	title := i18n.Lookup("playground.protocol."+c.design.protocol.Name, c.design.protocol.Name)
	if values == nil && c.design.ID != c.design.protocol.Name {
		title = c.design.Title
	}
	return i18n.New("playground.design", "Title", title, "Settings", i18n.List(values...))
}

// settings returns the parameters that the user can choose, each with its choices.
func (c *cluster) settings() (settings []protocols.Parameter) {
	for _, parameter := range c.design.protocol.Parameters {
		if !slices.Contains(c.design.protocol.Lab.Settings, parameter.Name) {
			continue
		}
		if parameter.Choices == nil {
			for count := 1; count <= c.Nodes; count++ {
				parameter.Choices = append(parameter.Choices, strconv.Itoa(count))
			}
		}
		settings = append(settings, parameter)
	}
	return settings
}

func (c *cluster) valueOf(parameter protocols.Parameter) string {
	if value, isSet := c.parameters[parameter.Name]; isSet {
		return value
	}
	return parameter.Default
}

// describeSetting returns the words for a parameter's value, or else a text such as "R=2".
func describeSetting(name, value string) i18n.Message {
	return i18n.Lookup("playground.value."+name+"."+value, strings.ToUpper(name)+"="+value)
}

// with returns p with one more changed parameter.
func (p Playground) with(name, value string) Playground {
	others := slices.DeleteFunc(strings.Fields(p.Settings), func(setting string) bool { return strings.HasPrefix(setting, name+"=") })
	p.Settings = strings.Join(append(others, name+"="+value), " ")
	return p
}

// Setting is one property of a playground that the user can choose.
type Setting struct {
	// Name is "protocol", "size" or the name of a parameter.
	Name string
	// Label names the setting for the user.
	Label i18n.Message
	// Choices holds a command OpenPlayground for each value that suits the other settings. One of them is current.
	Choices []MenuEntry
}

// Settings returns what the user can choose in the open playground, or nil if none is open.
func (c *Controller) Settings() []Setting {
	if !c.Tree.IsPlayground() {
		return nil
	}
	return c.settings.get(c.Tree.Source, c.Tree.listSettings)
}

func (s *Source) listSettings() []Setting {
	c := s.cluster
	offer := func(setting *Setting, label i18n.Message, p Playground, isCurrent bool) (isValid bool) {
		if _, refusal := p.Source(s.Lab, s.Seed); !refusal.IsZero() {
			return false
		}
		setting.Choices = append(setting.Choices, MenuEntry{Label: label, Command: Command{Name: OpenPlayground, Playground: p}, IsCurrent: isCurrent})
		return true
	}
	protocol, designs := Setting{Name: "protocol", Label: i18n.New("playground.setting.protocol")}, Designs(s.Lab)
	if !slices.ContainsFunc(designs, func(d Design) bool { return d.ID == c.Protocol }) {
		designs = append(designs, c.design)
	}
	for _, d := range designs {
		offer(&protocol, d.Title, Playground{Protocol: d.ID, Nodes: c.Nodes}, d.ID == c.Protocol)
	}
	size := Setting{Name: "size", Label: i18n.New("playground.setting.size")}
	for nodes := minPlaygroundNodes; nodes <= maxPlaygroundNodes; nodes++ {
		label := i18n.New("playground.nodes", "Nodes", nodes)
		if !offer(&size, label, Playground{c.Protocol, nodes, c.Settings}, nodes == c.Nodes) {
			offer(&size, label, Playground{Protocol: c.Protocol, Nodes: nodes}, false)
		}
	}
	settings := []Setting{protocol, size}
	for _, parameter := range c.settings() {
		setting := Setting{Name: parameter.Name, Label: i18n.Lookup("playground.setting."+parameter.Name, parameter.Name)}
		for _, value := range parameter.Choices {
			offer(&setting, describeSetting(parameter.Name, value), c.with(parameter.Name, value), value == c.valueOf(parameter))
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
	c.Source = source
	return c.Open(0, 0)
}

// endOfRest returns the time by which a playground has reacted to the user's last action before the step being viewed.
func (t *Tree) endOfRest() time.Duration {
	var last time.Duration
	for _, intervention := range t.Branch().interventionsUpTo(t.Step()) {
		last = max(last, intervention.At)
	}
	return last + restTime
}

// wait moves to the end of the rest after the user's last action or, from there, as far again.
func (t *Tree) wait() {
	b := t.Branch()
	step := b.StepAt(t.endOfRest())
	if step <= t.Step() {
		step = b.StepAt(b.Time(t.Step()) + restTime)
	}
	t.GoToStep(step)
}

// nextActionTime returns the time of a request or a fault that the user makes now. If the user has waited
// until a playground is idle, the action comes after a full rest. A replay on a slower design thus waits too.
func (t *Tree) nextActionTime() time.Duration {
	b := t.Branch()
	soonest := b.Time(t.Step()) + time.Nanosecond
	if !t.IsPlayground() {
		return soonest
	}
	end := t.endOfRest()
	for step := b.StepAt(end); step > t.Step(); step-- {
		if !b.IsRoutine(step) {
			return soonest
		}
	}
	return max(soonest, end)
}

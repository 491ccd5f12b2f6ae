package spec

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/lazyregexp"
)

// MaxFileSize is the maximum size of a scenario in bytes. Handwritten scenarios take a few
// kilobytes, but one that randomized testing generates may list hundreds of thousands of
// operations.
const MaxFileSize = 64 << 20

// Vocabulary lists the names that a scenario file may use but that other packages define, such as
// those of protocols and properties.
type Vocabulary struct {
	// Protocols holds the protocols that `protocol` may name.
	Protocols []protocols.Protocol
	// Programs is nil if the lab cannot host programs.
	Programs ProgramHost
	// OnlyProtocol, unless it is "", makes a scenario lose the runs of other protocols, if it has a run of this one.
	OnlyProtocol string
	// Applications holds the names of the example programs that can run as clients of the cluster,
	// such as "lock". A scenario selects them with the key `applications`.
	Applications []string
	// WithApplications returns a protocol that has the nodes of the protocol `service` and
	// additional nodes that run example programs. The map gives the number of additional nodes for
	// each program.
	WithApplications func(service protocols.Protocol, applications map[string]int) protocols.Protocol
	// ApplicationTypes holds the types of the example programs, so that an event of the timeline can
	// name their messages.
	ApplicationTypes protocols.Types
	// Properties are the names allowed in `expect`, besides those of the protocol's
	// invariants.
	Properties []string
	// Patterns are the names allowed in `swarm.patterns`.
	Patterns []string
	// CheckPattern returns an error if a run of protocol lacks something that the named pattern needs.
	CheckPattern func(name string, run *Run, protocol protocols.Protocol) error
	// Bounds are the names of the model checker's settings that the section `check` may use.
	Bounds []string
}

// Load reads a scenario of at most MaxFileSize bytes from r, and parses it. file names the input in
// error messages. Each override has the form path=value, and replaces a value in the scenario
// before it is validated. The error is either of type Problems or the error from reading r.
func Load(file string, r io.Reader, vocabulary Vocabulary, overrides ...string) (*Scenario, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxFileSize+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return Parse(file, data, vocabulary, overrides...)
}

// Parse parses and validates the YAML scenario in data. file names the input in error messages, and
// relative paths of external programs start at its folder. Each override has the form path=value,
// and replaces a value in the scenario. Any error has the type Problems.
func Parse(file string, data []byte, vocabulary Vocabulary, overrides ...string) (*Scenario, error) {
	if len(data) > MaxFileSize {
		where := position{source: &source{name: file}, line: 1, column: 1}
		return nil, Problems{where.problem("a file of more than 64 MiB", "a scenario", "is this a scenario? They take a few kilobytes")}
	}
	root, problem := parseTree(file, string(data))
	if problem != nil {
		return nil, Problems{problem}
	}
	if root.kind != kindMapping {
		return nil, Problems{root.position.problem(root.describe(), "a scenario: a mapping with `name`, `protocol` and so on", "")}
	}
	resolveProgramPaths(root, file)
	s := &Scenario{Text: string(data)}
	if err := s.build(root, vocabulary, overrides); err != nil {
		return nil, err
	}
	return s, nil
}

// Build is Parse for a document that code has made. Its problems have no place, and the result has no Text.
func Build(document Mapping, vocabulary Vocabulary, overrides ...string) (*Scenario, error) {
	s := &Scenario{}
	if err := s.build(document.encode(encoder{}), vocabulary, overrides); err != nil {
		return nil, err
	}
	return s, nil
}

// build fills s from a document with overrides. It sets Canonical only for one that has a Text, because that is expensive.
func (s *Scenario) build(root *tree, vocabulary Vocabulary, overrides []string) error {
	for _, argument := range overrides {
		o, problem := parseOverride(argument)
		if problem == nil {
			problem = o.apply(root)
		}
		if problem != nil {
			return Problems{problem}
		}
	}
	if s.Text != "" {
		s.Canonical = root.render()
	}
	d := &decoder{vocabulary: vocabulary}
	if s.decode(d, root); len(d.problems) > 0 {
		slices.SortStableFunc(d.problems, func(a, b *Problem) int {
			return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
		})
		return d.problems
	}
	return nil
}

// Decode parses a YAML file other than a scenario, such as a translation, into a T, with the same
// syntax and checks as for scenarios. The file name is used in error messages. Any error has the
// type Problems.
func Decode[T any](file string, data []byte) (value T, err error) {
	root, problem := parseTree(file, string(data))
	if problem != nil {
		return value, Problems{problem}
	}
	d := &decoder{run: &Run{}}
	if d.decodeInto(root, &value); len(d.problems) > 0 {
		return value, d.problems
	}
	return value, nil
}

// maxRuns is the maximum number of runs in a scenario. Each run costs as much to decode as a whole
// scenario.
const maxRuns = 32

// kebabCase matches valid names of scenarios and runs. They name files, so two must not differ only in case.
var kebabCase = lazyregexp.New(`^[0-9]*[\p{Ll}\p{Lo}][\p{Ll}\p{Lo}\p{Lm}\pM0-9]*(-[\p{Ll}\p{Lo}\p{Lm}\pM0-9]+)*$`)

// decode fills s from the parsed YAML of a scenario file, in two passes. The first checks the
// syntax of the whole file. The second resolves the names in each run and validates its values.
func (s *Scenario) decode(d *decoder, root *tree) {
	var doc document
	d.run = &doc.Run
	d.decodeStructs(root, &doc)
	s.Heading = doc.Heading
	if s.Name != "" && !kebabCase().MatchString(s.Name) {
		d.fail(root.at("name"), "the name "+quote(s.Name), "lower-case words joined by -", "")
	}
	var runs, failures, expect []*entry
	if len(doc.Runs) > 0 {
		runs = child(root, "runs").entries
	}
	if len(doc.Expect) > 0 {
		expect = child(root, "expect").entries
	}
	if len(doc.Failures) > 0 {
		failures = child(root, "failures").entries
	}
	d.validateSectionNames(runs, "run", maxRuns)
	d.validateSectionNames(failures, "failure", maxFailures)
	d.validateExpectedRuns(runs, expect)
	if len(d.problems) > 0 {
		return
	}
	d.resolving = true
	if len(runs) == 0 {
		runs = []*entry{{key: MainRun, value: &tree{kind: kindMapping, position: root.position}}}
	}
	for _, run := range d.vocabulary.runsToDecode(root, runs) {
		s.addRuns(d, root, run, failures, expect)
	}
	for i := range s.Runs {
		s.Runs[i].Scenario = s.Name
		s.Runs[i].resolveBeside(d, root, runs)
	}
}

func (v *Vocabulary) runsToDecode(root *tree, runs []*entry) []*entry {
	if v.OnlyProtocol == "" {
		return runs
	}
	own := slices.DeleteFunc(slices.Clone(runs), func(run *entry) bool {
		name := child(merge(root, run.value, true), "protocol")
		return name != nil && name.text != v.OnlyProtocol
	})
	if len(own) == 0 {
		return runs
	}
	return own
}

// resolveBeside checks that Beside names another of the runs. With `failures`, that run gets the same failure.
func (r *Run) resolveBeside(d *decoder, root *tree, runs []*entry) {
	if r.Beside == "" {
		return
	}
	own := runs[max(0, slices.IndexFunc(runs, func(e *entry) bool { return e.key == cmp.Or(r.Design, r.Name) }))]
	others := slices.DeleteFunc(namesOf(runs, func(e *entry) string { return e.key }), func(name string) bool { return name == own.key })
	d.requireKnown(merge(root, own.value, true).at("beside"), "other run", r.Beside, others)
	if r.Failure != "" {
		r.Beside = strings.TrimPrefix(r.Beside+"-"+r.Failure, MainRun+"-")
	}
}

// validateSectionNames checks the keys of the section `runs` or `failures`, which may have up to limit entries.
func (d *decoder) validateSectionNames(entries []*entry, noun string, limit int) {
	if len(entries) > limit {
		d.fail(entries[limit].position, plural(len(entries), noun), "at most "+strconv.Itoa(limit), "")
	}
	for _, e := range entries {
		if !kebabCase().MatchString(e.key) || e.key == "all" {
			d.fail(e.position, "the "+noun+" name "+quote(e.key), "lower-case words joined by -, other than all", "")
		}
	}
}

// validateExpectedRuns checks that each key of the section `expect` names one of the runs or is "all".
func (d *decoder) validateExpectedRuns(runs, expect []*entry) {
	known := append([]string{"all"}, namesOf(runs, func(run *entry) string { return run.key })...)
	if len(runs) == 0 {
		known = append(known, MainRun)
	}
	for _, e := range expect {
		if slices.Contains(known, e.key) {
			continue
		}
		hint := didYouMean(e.key, known)
		if hint == "" && len(runs) == 0 {
			hint = "put what every run must show under `all`"
		}
		d.fail(e.position, "the unknown run "+quote(e.key), "one of "+joinNames(known), hint)
	}
}

// These are the defaults for how long a run lasts, and for the latency above which an operation
// counts as unavailable.
const (
	defaultUntil    = 30 * time.Second
	defaultDeadline = time.Second
)

// decodeRun completes a run that has only its names. document is the YAML of the file's top level,
// merged with the run's own section. expectEntries holds the entries of the file's section
// `expect`, which lists the expected results of all runs.
func (d *decoder) decodeRun(run Run, document *tree, expectEntries []*entry) Run {
	run.Until = defaultUntil
	run.Deadline = defaultDeadline
	run.Parameters = map[string]string{}
	run.Initial = map[string]string{}
	d.run, d.document = &run, document
	// Add these sections if they are missing, because later sections depend on their defaults.
	for _, section := range []entry{
		{key: "cluster", value: &tree{kind: kindMapping, position: document.position}},
		{key: "links", value: &tree{kind: kindMapping, position: document.position}},
		{key: "clients", value: &tree{kind: kindSequence, position: document.position}},
	} {
		if document.entry(section.key) == nil {
			document.entries = append(document.entries, &section)
		}
	}
	if until := child(document, "until"); until != nil {
		d.decodeInto(until, &run.Until) // All other times are checked against the end of the run.
	}
	d.resolveProtocol()
	run.Service = d.protocol.Lab.Service
	d.decodeStructs(document, &run)
	if run.Service != nil {
		d.validateServiceWorkload()
	} else {
		d.validateProgramWorkload()
	}
	d.addFinalReaders()
	d.validateWorkload()
	d.validateRemoteClients()
	run.noteUncheckedTargets()
	if check := child(document, "check"); check != nil {
		own := namesOf(d.protocol.Parameters, func(p protocols.Parameter) string { return p.Name })
		d.validateKeys(check, "bound", slices.Concat(d.vocabulary.Bounds, own))
	}
	for _, key := range []string{"all", cmp.Or(run.Design, run.Name)} { // The run's own section overrides `all`, regardless of file order.
		if at := slices.IndexFunc(expectEntries, func(e *entry) bool { return e.key == key }); at >= 0 {
			var expected Expectation
			d.decodeInto(expectEntries[at].value, &expected)
			run.Expect.merge(expected)
		}
	}
	return run
}

// notLinked is the hint for a scenario that needs a product which the lab lacks.
const notLinked = "run the scenario with the program quorumlab, or with command.Run"

// resolveProtocol looks up the protocol that the scenario's key `protocol` names, stores it in
// d.protocol, and validates the parameters that the scenario gives it.
func (d *decoder) resolveProtocol() {
	found := false
	known := namesOf(d.vocabulary.Protocols, func(p protocols.Protocol) string { return p.Name })
	d.protocol = protocols.Protocol{}
	name := child(d.document, "protocol")
	if name == nil {
		d.fail(d.document.position, "no `protocol`", "the key \"protocol\", one of "+joinNames(known), "")
		return
	}
	if name.kind == kindMapping {
		d.decodeProgram(name)
		return
	}
	d.run.Protocol = name.text
	if applications := child(d.document, "applications"); applications != nil && d.vocabulary.WithApplications == nil {
		d.report(applications.position, "this lab has no applications", notLinked)
		return
	} else if applications != nil {
		d.decodeInto(applications, &d.run.Applications)
	}
	if d.protocol, found = d.vocabulary.Protocol(d.run); !found {
		advice := "a protocol of your own needs a main.go that passes it to command.Main"
		if only := d.vocabulary.OnlyProtocol; only != "" {
			advice = "this test has no other protocol; add " + quote("protocol="+only) + " to its overrides"
		}
		d.fail(name.position, "the unknown protocol "+quote(name.text), "one of "+joinNames(known), cmp.Or(didYouMean(name.text, known), advice))
		return
	}
	d.validateParameters(child(d.document, "parameters"))
}

// validateParameters reports the keys of the YAML mapping t that are not parameters of the
// protocol, and the values that a parameter does not allow. t may be nil.
func (d *decoder) validateParameters(t *tree) {
	if t == nil {
		return
	}
	if len(d.protocol.Parameters) == 0 && len(t.entries) > 0 {
		first := t.entries[0]
		d.report(first.position, "unknown parameter "+quote(first.key)+": "+d.protocol.Name+" has no parameters", "")
		return
	}
	d.validateKeys(t, "parameter", namesOf(d.protocol.Parameters, func(p protocols.Parameter) string { return p.Name }))
	d.validateChoices(d.protocol, t)
}

// validateChoices reports the values in the YAML mapping t that are not among the choices of the
// protocol's parameter of that name.
func (d *decoder) validateChoices(protocol protocols.Protocol, t *tree) {
	for _, p := range protocol.Parameters {
		value := child(t, p.Name)
		if value != nil && len(p.Choices) > 0 && !slices.Contains(p.Choices, value.text) {
			d.fail(value.position, quote(value.text), "one of "+joinNames(p.Choices), didYouMean(value.text, p.Choices))
		}
	}
}

// NumberedNames returns count names that consist of prefix and a number from 1, such as n1, n2 and
// n3.
func NumberedNames(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = prefix + strconv.Itoa(i+1)
	}
	return names
}

// plural returns a count with a regular English noun, such as "1 node" or "3 nodes".
func plural(count int, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(count) + " " + noun + "s"
}

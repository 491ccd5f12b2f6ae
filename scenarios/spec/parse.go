package spec

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
)

// MaxFileSize is the maximum size of a scenario, in bytes. People write a few kilobytes, but a scenario
// that a sweep draws, and keeps in its traces, lists all operationsMax operations one by one.
const MaxFileSize = 64 << 20

// Vocabulary is what a scenario may name beyond the language itself.
type Vocabulary struct {
	Protocols []protocols.Protocol
	// Applications names what other nodes can do. Around returns the protocol in which a
	// given number of each use the nodes that run a protocol.
	Applications     []string
	WithApplications func(service protocols.Protocol, applications map[string]int) protocols.Protocol
	// Properties are the names allowed in `expect`, besides those of the protocol's
	// invariants.
	Properties []string
	// Bounds are the names allowed in `check`.
	Bounds []string
}

// Load reads a scenario, at most MaxFileSize bytes of it. file is the name for
// messages; each of sets is a `path=value` that is put into the document
// before it is checked. The error is Problems, or what reading r failed with.
func Load(file string, r io.Reader, vocabulary Vocabulary, sets ...string) (*Scenario, error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxFileSize+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return Parse(file, data, vocabulary, sets...)
}

// Parse is Load for a scenario in memory. The error is Problems.
func Parse(file string, data []byte, vocabulary Vocabulary, sets ...string) (*Scenario, error) {
	if len(data) > MaxFileSize {
		where := place{source: &source{name: file}, line: 1, column: 1}
		return nil, Problems{where.problem("a file of more than 64 MiB", "a scenario", "is this a scenario? They take a few kilobytes")}
	}
	root, problem := parseTree(file, string(data))
	if problem != nil {
		return nil, Problems{problem}
	}
	if root.kind != kindMapping {
		return nil, Problems{root.place.problem(root.describe(), "a scenario: a mapping with `name`, `protocol` and so on", "")}
	}
	anchorPrograms(root, file)
	for _, argument := range sets {
		o, problem := parseOverride(argument)
		if problem == nil {
			problem = o.apply(root)
		}
		if problem != nil {
			return nil, Problems{problem}
		}
	}
	s := &Scenario{Text: string(data), Canonical: root.render()}
	d := &decoder{notation: notation{}, vocabulary: vocabulary}
	if s.decode(d, root); len(d.problems) > 0 {
		slices.SortStableFunc(d.problems, func(a, b *Problem) int {
			return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
		})
		return nil, d.problems
	}
	return s, nil
}

// Decode reads another YAML file than a scenario, such as a Translation, by the same rules. file
// is its name for messages. The error is Problems.
func Decode[T any](file string, data []byte) (value T, err error) {
	root, problem := parseTree(file, string(data))
	if problem != nil {
		return value, Problems{problem}
	}
	d := &decoder{notation: notation{}, run: &Run{}}
	if d.into(root, &value); len(d.problems) > 0 {
		return value, d.problems
	}
	return value, nil
}

// runsMax bounds the runs, as each is a scenario of its own.
const runsMax = 32

// kebab is how scenarios and runs are named.
var kebab = regexp.MustCompile(`^[0-9]*[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// decode reads a document: first its form, then each run.
func (s *Scenario) decode(d *decoder, root *tree) {
	var doc document
	d.run = &doc.Run
	d.structure(root, &doc)
	s.Heading = doc.Heading
	if s.Name != "" && !kebab.MatchString(s.Name) {
		d.fail(root.at("name"), "the name "+quote(s.Name), "lower-case words joined by -", "")
	}
	var runs, expect []*entry
	if len(doc.Runs) > 0 {
		runs = child(root, "runs").entries
	}
	if len(doc.Expect) > 0 {
		expect = child(root, "expect").entries
	}
	checkRunNames(d, runs, expect)
	if len(runs) > runsMax {
		d.fail(runs[runsMax].place, plural(len(runs), "run"), "at most "+strconv.Itoa(runsMax), "")
	}
	if len(d.problems) > 0 {
		return
	}
	d.meaning = true
	if len(runs) == 0 {
		s.Runs = []Run{d.decodeRun(MainRun, merge(root, &tree{kind: kindMapping, place: root.place}, true), expect)}
	}
	for _, run := range runs {
		s.Runs = append(s.Runs, d.decodeRun(run.key, merge(root, run.value, true), expect))
	}
}

// checkRunNames checks the keys of `runs` and `expect`.
func checkRunNames(d *decoder, runs, expect []*entry) {
	known := []string{"all"}
	for _, run := range runs {
		known = append(known, run.key)
		if !kebab.MatchString(run.key) || run.key == "all" {
			d.fail(run.place, "the run name "+quote(run.key), "lower-case words joined by -, other than all", "")
		}
	}
	if len(runs) == 0 {
		known = append(known, MainRun)
	}
	for _, e := range expect {
		if slices.Contains(known, e.key) {
			continue
		}
		hint := nearest(e.key, known)
		if hint == "" && len(runs) == 0 {
			hint = "put what every run must show under `all`"
		}
		d.fail(e.place, "the unknown run "+quote(e.key), "one of "+list(known), hint)
	}
}

// Defaults that the keys' descriptions name.
const (
	defaultUntil    = 30 * time.Second
	defaultDeadline = time.Second
)

// decodeRun reads one run: document is the top level with the run's section laid over it.
func (d *decoder) decodeRun(name string, document *tree, expect []*entry) Run {
	run := Run{
		Name: name, Until: defaultUntil, Deadline: defaultDeadline,
		Parameters: map[string]string{}, Initial: map[string]string{},
	}
	d.run, d.document = &run, document
	// Sections that are left out have defaults that the rest needs.
	for _, section := range []entry{
		{key: "cluster", value: &tree{kind: kindMapping, place: document.place}},
		{key: "links", value: &tree{kind: kindMapping, place: document.place}},
		{key: "clients", value: &tree{kind: kindSequence, place: document.place}},
	} {
		if document.entry(section.key) == nil {
			document.entries = append(document.entries, &section)
		}
	}
	if until := child(document, "until"); until != nil {
		d.into(until, &run.Until) // bounds the times of all sections
	}
	d.findProtocol()
	d.structure(document, &run)
	d.checkProgram()
	d.checkWorkload()
	if check := child(document, "check"); check != nil {
		own := namesOf(d.protocol.Parameters, func(p protocols.Parameter) string { return p.Name })
		d.checkKeys(check, "bound", slices.Concat(d.vocabulary.Bounds, own))
	}
	for _, key := range []string{"all", name} { // A run's own section wins, wherever it stands in the file.
		if at := slices.IndexFunc(expect, func(e *entry) bool { return e.key == key }); at >= 0 {
			var expected Expectation
			d.into(expect[at].value, &expected)
			run.Expect.lay(expected)
		}
	}
	return run
}

// findProtocol finds the run's protocol and checks its parameters.
func (d *decoder) findProtocol() {
	found := false
	known := namesOf(d.vocabulary.Protocols, func(p protocols.Protocol) string { return p.Name })
	d.protocol = protocols.Protocol{}
	name := child(d.document, "protocol")
	if name == nil {
		d.fail(d.document.place, "no `protocol`", "the key \"protocol\", one of "+list(known), "")
		return
	}
	if name.kind == kindMapping {
		d.findProgram(name)
		return
	}
	d.run.Protocol = name.text
	if applications := child(d.document, "applications"); applications != nil {
		d.into(applications, &d.run.Applications)
	}
	if d.protocol, found = d.vocabulary.Protocol(d.run); !found {
		d.unknown(name.place, "protocol", name.text, known)
		return
	}
	d.checkParameters(child(d.document, "parameters"))
}

// checkParameters reports parameters that the protocol does not have, and values that are not
// among their choices.
func (d *decoder) checkParameters(given *tree) {
	if given == nil {
		return
	}
	if len(d.protocol.Parameters) == 0 && len(given.entries) > 0 {
		first := given.entries[0]
		d.fail(first.place, "the unknown parameter "+quote(first.key), "none, for "+d.protocol.Name+" has no parameters", "")
		return
	}
	d.checkKeys(given, "parameter", namesOf(d.protocol.Parameters, func(p protocols.Parameter) string { return p.Name }))
	for _, p := range d.protocol.Parameters {
		value := child(given, p.Name)
		if value != nil && len(p.Choices) > 0 && !slices.Contains(p.Choices, value.text) {
			d.fail(value.place, quote(value.text), "one of "+list(p.Choices), nearest(value.text, p.Choices))
		}
	}
}

// numbered makes the names prefix1, prefix2, …
func numbered(prefix string, count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = prefix + strconv.Itoa(i+1)
	}
	return names
}

func plural(count int, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(count) + " " + noun + "s"
}

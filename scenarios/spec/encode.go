package spec

import (
	"cmp"
	"encoding/json"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/lazyregexp"
)

// Render encodes a scenario as a JSON document on one line, with all defaults written out. Use it
// for a scenario that code has built or changed, because the source texts stored in s.Text and
// s.Canonical are then out of date. Parse turns the result back into an equal scenario, except for
// those two fields.
func Render(s *Scenario) string { return s.toTree().render() }

// YAML returns the same document as Render, but laid out for people to edit: with indentation, one
// line for each fault or operation, and quotes only where they may be needed.
func (s *Scenario) YAML() string { return s.toTree().block() }

// WithAbsolutePaths returns a copy of s that can be saved in any folder. The relative path of a program would start from there.
func (s *Scenario) WithAbsolutePaths() (*Scenario, error) {
	result := *s
	result.Runs = slices.Clone(s.Runs)
	for i, run := range result.Runs {
		file := run.Capabilities().File
		if file == "" {
			continue
		}
		path, err := filepath.Abs(file)
		if err != nil {
			return nil, err
		}
		result.Runs[i] = run.WithFile(path)
	}
	return &result, nil
}

// WithFile returns a copy of a run that has a Capabilities.File, with another in its place.
func (r Run) WithFile(path string) Run {
	r.Program = new(*r.Program)
	r.Program.Path = path
	return r
}

// Mapping is a YAML mapping for code that builds a scenario document and leaves the defaults to the
// decoder. Keys and values alternate. A value is a string, a bool, an int, a time.Duration, a Mapping,
// or a slice or a map of one of these.
type Mapping []any

// YAML returns m as a document for Parse.
func (m Mapping) YAML() string { return m.encode(encoder{}).block() }

func (m Mapping) encode(e encoder) *tree {
	t := newMapping()
	for pair := range slices.Chunk(m, 2) {
		t.put(pair[0].(string), e.encodeCopy(pair[1]))
	}
	return t
}

// toTree returns the YAML mapping that describes s.
func (s *Scenario) toTree() *tree {
	root := encoder{}.encodeStructs(&s.Heading)
	runs, expected := newMapping(), newMapping()
	for i := range s.Runs {
		run := new(s.Runs[i])
		if s.RunIndex(run.Beside) < 0 { // The run has been taken out of its scenario.
			run.Beside = ""
		}
		e := encoder{run}
		runs.put(run.Name, e.encodeStructs(run))
		expected.put(run.Name, run.Expect.encode(e))
	}
	root.put("runs", runs)
	root.put("expect", expected)
	return root
}

// Notation formats e's action on one line, as a scenario file would have it but without quotes and
// default values, such as "partition: {isolate: n1}, for: 2s". The groups of a partition are
// abbreviated, as in "partition: n1 | n2 n3". run supplies the names of the nodes.
func (e *Entry) Notation(run *Run) string {
	action := encoder{run}.encodeStructs(formOf(e.Action))
	defaults := map[string]string{"keep": "random", "torn": "false", "power": "false"}
	keys := slices.DeleteFunc(action.entries, func(e *entry) bool { return defaults[e.key] == e.value.notation() })
	return strings.Join(namesOf(keys, (*entry).notation), ", ")
}

// Summary returns a short text that identifies e, an entry of a scenario's timeline, in an error
// message. For commentary or a question, it quotes the beginning of the text. For any other entry
// it gives the action on one line, such as "partition: {isolate: n1}, for: 2s".
func (e *Entry) Summary(run *Run) string {
	if text, _, ok := e.Narration(); ok {
		return formKey(e.Action) + ": " + quote(text)
	}
	return e.Notation(run)
}

// formKey returns the YAML key with which a scenario file writes the given scheduled action, such
// as "say" for a piece of commentary.
func formKey(action Action) string { return keysOf(formOf(action))[0] }

// notation formats a YAML key and its value on one line and without quotes, for showing a scheduled
// fault to the user.
func (e *entry) notation() string { return e.key + ": " + e.value.notation() }

// notation formats a YAML value on one line and without quotes, for showing a scheduled fault to
// the user. A list of lists is written as groups with bars between them, as in "n1 | n2 n3".
func (t *tree) notation() string {
	switch {
	case t.kind == kindText:
		return t.text
	case t.kind == kindMapping:
		return "{" + strings.Join(namesOf(t.entries, (*entry).notation), ", ") + "}"
	case t.kind != kindSequence:
		return t.render()
	case len(t.items) > 0 && t.items[0].kind == kindSequence:
		return strings.Join(namesOf(t.items, func(group *tree) string {
			return cmp.Or(strings.Join(namesOf(group.items, (*tree).notation), " "), group.notation())
		}), " | ")
	}
	return "[" + strings.Join(namesOf(t.items, (*tree).notation), ", ") + "]"
}

// newMapping returns an empty YAML mapping.
func newMapping() *tree { return &tree{kind: kindMapping} }

// newText returns a YAML scalar that holds the string s.
func newText(s string) *tree { return &tree{kind: kindText, text: s} }

// sequenceOf returns the YAML list of encodeItem(v) for each v in values.
func sequenceOf[T any](values []T, encodeItem func(T) *tree) *tree {
	t := &tree{kind: kindSequence, items: make([]*tree, len(values))}
	for i, v := range values {
		t.items[i] = encodeItem(v)
	}
	return t
}

// put appends a key and its value to the YAML mapping t.
func (t *tree) put(key string, value *tree) {
	t.entries = append(t.entries, &entry{key: key, value: value})
}

// encodable is implemented by the types of a scenario that have their own YAML syntax. The method
// encode returns the value as a YAML node.
type encodable interface {
	encode(e encoder) *tree
}

// keyFilter is implemented by structs with YAML keys that are valid only in some cases. When the
// struct is encoded, a key for which writesKey returns false is omitted.
type keyFilter interface {
	writesKey(key string) bool
}

// encoder converts the Go values that describe one run of a scenario to YAML nodes. It is the
// inverse of decoder.
type encoder struct {
	run *Run
}

// encodeStructs returns one YAML mapping with the fields of all the structs that structPointers
// point to. Only fields with a `yaml` tag are included.
func (e encoder) encodeStructs(structPointers ...any) *tree {
	t := newMapping()
	for _, part := range structPointers {
		v := reflect.ValueOf(part).Elem()
		filter, _ := part.(keyFilter)
		for _, f := range fieldsOf(v.Type()) {
			value := v.FieldByIndex(f.index)
			if f.optional && value.IsZero() || filter != nil && !filter.writesKey(f.key) {
				continue
			}
			t.put(f.key, e.encodeValue(value, f.syntax))
		}
	}
	return t
}

// encodeValue returns the addressable value v as a YAML node. syntax is the struct tag `as` of v's
// field, which says how the value is written, such as "duration".
func (e encoder) encodeValue(v reflect.Value, syntax string) *tree {
	if syntax == asProtocol && e.run.Program != nil {
		return e.encodeStructs(e.run.Program)
	}
	switch value := v.Addr().Interface().(type) {
	case encodable:
		return value.encode(e)
	case *protocols.NodeID:
		return newText(e.run.Cluster.Nodes[*value-1].Name)
	case *protocols.ClientID:
		return newText(e.run.Clients[*value-1].Name)
	case *expect.Bound:
		return encodeBound(*value, syntax)
	case *[]expect.Availability:
		return encodeAvailability(*value)
	case *expect.Wait:
		return e.encodeForm(&waitForm{}, value)
	case *[]expect.InDoubt:
		return encodeInDoubt(*value)
	case *[]expect.Stat:
		return encodeStats(*value)
	case *expect.Condition:
		return e.condition(value)
	case *network.Distribution:
		return e.distribution(*value)
	}
	switch v.Kind() {
	case reflect.Pointer:
		return e.encodeValue(v.Elem(), syntax)
	case reflect.Slice:
		t := &tree{kind: kindSequence, items: make([]*tree, v.Len())}
		for i := range t.items {
			t.items[i] = e.encodeValue(v.Index(i), "")
		}
		return t
	case reflect.Map:
		return e.encodeMap(v)
	case reflect.Struct:
		return e.encodeStructs(v.Addr().Interface())
	}
	return e.encodeScalar(v, syntax)
}

// encodeCopy is encodeValue for a value that is not addressable.
func (e encoder) encodeCopy(value any) *tree {
	return e.encodeValue(reflect.ValueOf(pointerTo(value)).Elem(), "")
}

// encodeMap returns a YAML mapping with the entries of the Go map v, sorted by key.
func (e encoder) encodeMap(v reflect.Value) *tree {
	values := map[string]*tree{}
	for key, value := range v.Seq2() {
		values[key.String()] = e.encodeCopy(value.Interface())
	}
	t := newMapping()
	for _, key := range slices.Sorted(maps.Keys(values)) {
		t.put(key, values[key])
	}
	return t
}

// encodeScalar returns the string, bool or integer v as a YAML node. syntax is the struct tag `as`
// of v's field, which says how the value is written, such as "duration".
func (e encoder) encodeScalar(v reflect.Value, syntax string) *tree {
	switch {
	case v.Kind() == reflect.String:
		return newText(v.String())
	case v.Kind() == reflect.Bool:
		if words := allowedWords(v.Addr().Interface(), syntax); words != nil {
			if v.Bool() {
				return newText(words[1])
			}
			return newText(words[0])
		}
		return &tree{kind: kindBool, text: strconv.FormatBool(v.Bool())}
	case v.CanInt():
		return numberSyntaxes[cmp.Or(syntax, defaultSyntax(v.Type()))].write(v.Int())
	}
	return numberSyntaxes[cmp.Or(syntax, defaultSyntax(v.Type()))].write(int64(v.Uint()))
}

// encodeVariant encodes a struct as a YAML mapping, for a value that can be written in several
// shapes, such as an operation that is a read or a write. The parameter forms lists the shapes, key
// selects one of them, and target points to the struct.
func (e encoder) encodeVariant(key string, forms []form, target any) *tree {
	return e.encodeForm(forms[slices.IndexFunc(forms, func(f form) bool { return f.key == key })].new(), target)
}

// encodeForm is the inverse of decoder.decodeForm.
func (e encoder) encodeForm(form, target any) *tree {
	forEachFormField(reflect.ValueOf(form).Elem(), reflect.ValueOf(target).Elem(), assign)
	return e.encodeStructs(target, form)
}

// render returns this YAML node as JSON on one line.
func (t *tree) render() string { return t.oneLine(renderText) }

// oneLine returns this YAML node on one line, with keys in source order. formatText formats the
// keys and the strings. A space follows every comma and colon, as YAML's flow style requires.
func (t *tree) oneLine(formatText func(string) string) string {
	var line strings.Builder
	t.writeOnOneLine(&line, formatText)
	return line.String()
}

// writeOnOneLine appends the result of oneLine to line.
func (t *tree) writeOnOneLine(line *strings.Builder, formatText func(string) string) {
	separator := ""
	switch t.kind {
	case kindNull:
		line.WriteString("null")
	case kindText:
		line.WriteString(formatText(t.text))
	case kindSequence:
		line.WriteByte('[')
		for _, item := range t.items {
			line.WriteString(separator)
			item.writeOnOneLine(line, formatText)
			separator = ", "
		}
		line.WriteByte(']')
	case kindMapping:
		line.WriteByte('{')
		for _, e := range t.entries {
			line.WriteString(separator)
			line.WriteString(formatText(e.key))
			line.WriteString(": ")
			e.value.writeOnOneLine(line, formatText)
			separator = ", "
		}
		line.WriteByte('}')
	default:
		line.WriteString(t.text)
	}
}

// renderText returns text as a JSON string, without escaping HTML characters.
func renderText(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return `"` + text + `"`
	}
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(text); err != nil {
		panic("spec: cannot encode a string as JSON: " + err.Error()) // Every string can be encoded.
	}
	return strings.TrimSuffix(quoted.String(), "\n")
}

// lineWidth is the length up to which writeBlock keeps a key and its whole value on one line.
const lineWidth = 100

// block returns the YAML mapping t as a document that is laid out for people.
func (t *tree) block() string {
	var text strings.Builder
	t.writeBlock(&text, "")
	return text.String()
}

// writeBlock writes the YAML mapping t with one key on each line, after indent. A mapping that is
// too long for its line is written likewise. Each mapping in a list gets a line of its own.
func (t *tree) writeBlock(text *strings.Builder, indent string) {
	for _, e := range t.entries {
		head, value := indent+flowText(e.key)+":", e.value
		switch line := head + " " + value.flow(); {
		case value.kind == kindMapping && len(line) > lineWidth:
			text.WriteString(head + "\n")
			value.writeBlock(text, indent+"  ")
		case len(value.items) > 0 && value.items[0].kind == kindMapping:
			text.WriteString(head + "\n")
			for _, item := range value.items {
				text.WriteString(indent + "  - " + item.flow() + "\n")
			}
		default:
			text.WriteString(line + "\n")
		}
	}
}

// flow returns this YAML node on one line, in YAML's flow style.
func (t *tree) flow() string { return t.oneLine(flowText) }

// plainText matches texts that contain none of YAML's syntax.
var plainText = lazyregexp.New(`^[0-9A-Za-z][0-9A-Za-zµ.%/-]*$`)

// flowText returns text as a YAML scalar, without quotes if it is read as the same text then.
func flowText(text string) string {
	if plainText().MatchString(text) && classify(text) == kindText {
		return text
	}
	return renderText(text)
}

package spec

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/expect"
	"quorumlab/network"
	"quorumlab/protocols"

	"github.com/invopop/jsonschema"
)

//go:generate go test . -run TestSchemaIsShipped -update

var update = flag.Bool("update", false, "rewrite the golden files and the shipped JSON Schema")

const schemaFile = "../scenario.schema.json"

// TestSchemaIsShipped checks that the shipped JSON Schema is the one that the
// types of the document give.
func TestSchemaIsShipped(t *testing.T) {
	encoded, err := json.MarshalIndent(newSchemaMaker(t).schema(), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	encoded = append(encoded, '\n')
	if *update {
		if err := os.WriteFile(schemaFile, encoded, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	shipped, err := os.ReadFile(schemaFile)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(shipped, encoded) {
		t.Error("the shipped schema is out of date: go generate ./scenarios/spec")
	}
}

// schemaMaker builds the JSON Schema from the same struct tags that the decoder follows. Types with
// a syntax of their own are handled in the method special.
type schemaMaker struct {
	comments map[string]string // field comments, keyed by "Field of Struct"
	defs     jsonschema.Definitions
}

func newSchemaMaker(t *testing.T) *schemaMaker {
	return &schemaMaker{fieldComments(t), jsonschema.Definitions{}}
}

func (m *schemaMaker) schema() *jsonschema.Schema {
	root := m.structure(document{})
	root.Version, root.Title, root.Definitions = jsonschema.Version, "quorumlab scenario", m.defs
	return root
}

// structure returns the schema of a mapping with the keys of all parts.
func (m *schemaMaker) structure(parts ...any) *jsonschema.Schema {
	s := &jsonschema.Schema{Type: "object", Properties: jsonschema.NewProperties(), AdditionalProperties: jsonschema.FalseSchema}
	for _, part := range parts {
		t := reflect.TypeOf(part)
		for _, f := range fieldsOf(t) {
			last := len(f.index) - 1
			owner, goField := t, t.FieldByIndex(f.index)
			if last > 0 {
				owner = t.FieldByIndex(f.index[:last]).Type
			}
			property := *m.of(goField.Type, f.syntax)
			comment := m.comments[goField.Name+" of "+owner.Name()]
			predicate, ok := strings.CutPrefix(strings.Join(strings.Fields(comment), " "), goField.Name+" ")
			if !ok {
				panic("the comment of " + owner.Name() + "." + goField.Name + " must begin with the field's name")
			}
			property.Description = "`" + f.key + "` " + predicate
			s.Properties.Set(f.key, &property)
			if f.required {
				s.Required = append(s.Required, f.key)
			}
		}
	}
	return s
}

// ref returns a reference to the definition of a mapping, named after the last part.
func (m *schemaMaker) ref(parts ...any) *jsonschema.Schema {
	return m.namedRef(reflect.TypeOf(parts[len(parts)-1]).Name(), parts...)
}

func (m *schemaMaker) namedRef(name string, parts ...any) *jsonschema.Schema {
	if m.defs[name] == nil {
		m.defs[name] = &jsonschema.Schema{}
		*m.defs[name] = *m.structure(parts...)
	}
	return &jsonschema.Schema{Ref: "#/$defs/" + name}
}

// scalar returns a reference to the definition of a syntax.
func (m *schemaMaker) scalar(syntax string) *jsonschema.Schema {
	m.defs[syntax] = scalarSchema(syntax)
	return &jsonschema.Schema{Ref: "#/$defs/" + syntax}
}

func several(one *jsonschema.Schema) *jsonschema.Schema { return anyOf(one, arrayOf(one)) }

// of returns the schema of a value with a syntax.
func (m *schemaMaker) of(t reflect.Type, syntax string) *jsonschema.Schema {
	if s := m.special(reflect.New(t).Elem().Interface(), syntax); s != nil {
		return s
	}
	if words := allowedWords(reflect.New(t).Interface(), syntax); words != nil {
		return enumerated(words)
	}
	switch t.Kind() {
	case reflect.Pointer:
		return m.of(t.Elem(), syntax)
	case reflect.Slice:
		if each, isSeveral := strings.CutPrefix(syntax, asSeveral); isSeveral {
			return several(m.of(t.Elem(), strings.TrimSpace(each)))
		}
		return arrayOf(m.of(t.Elem(), ""))
	case reflect.Map:
		return &jsonschema.Schema{Type: "object", AdditionalProperties: m.of(t.Elem(), "")}
	case reflect.Struct:
		return m.ref(reflect.Zero(t).Interface())
	case reflect.String:
		return m.scalar(cmp.Or(syntax, "text"))
	case reflect.Bool:
		return m.scalar("boolean")
	}
	return m.scalar(cmp.Or(syntax, defaultSyntax(t)))
}

// special returns the schema of a type that has a syntax of its own, nil if it has none.
func (m *schemaMaker) special(value any, syntax string) *jsonschema.Schema {
	time, integer, name := m.scalar("duration"), m.scalar("whole"), m.scalar(asName)
	if syntax == asProtocol {
		return anyOf(m.scalar("text"), m.ref(Program{}))
	}
	switch value.(type) {
	case Body:
		return &jsonschema.Schema{Type: "object", Required: []string{"type"}}
	case network.Distribution:
		return anyOf(time, m.ref(distributionForm{}))
	case Function:
		return &jsonschema.Schema{Type: "string", Pattern: functionPattern().String()}
	case Span:
		return anyOf(time, arrayOf(time))
	case expect.Bound:
		return m.scalar(syntax + "Bound")
	case []Node, []protocols.NodeID:
		return anyOf(integer, arrayOf(name))
	case Applications:
		return &jsonschema.Schema{Type: "object", AdditionalProperties: anyOf(integer, name, arrayOf(name))}
	case Regions:
		return &jsonschema.Schema{Type: "object", AdditionalProperties: anyOf(integer, arrayOf(name))}
	case failure:
		return several(m.forms(entryForms, Entry{}))
	case Topics:
		s := &jsonschema.Schema{Type: "object", Properties: jsonschema.NewProperties(), AdditionalProperties: jsonschema.FalseSchema}
		for _, row := range TopicNames() {
			s.Properties.Set(row, m.scalar("text"))
		}
		m.defs["Lessons"] = s
		return &jsonschema.Schema{Ref: "#/$defs/Lessons"}
	case protocols.NodeID, protocols.ClientID:
		return name
	case Target:
		if syntax == asEach {
			return several(name)
		}
		return name
	case TargetPair:
		if syntax == asEach {
			return several(m.scalar("arrow"))
		}
		return m.scalar("arrow")
	case joiningNodes:
		return several(name)
	case Heal:
		return several(m.scalar("text"))
	case keyList:
		return anyOf(integer, arrayOf(m.scalar("text")))
	case operationMix:
		return &jsonschema.Schema{Type: "object", AdditionalProperties: integer}
	case Rot:
		return anyOf(integer, enumerated(toStrings(RotMeta, RotSnapshot)))
	case Keep:
		return anyOf(integer, enumerated([]string{"all", "none", "random"}))
	case Reordering:
		return anyOf(m.scalar("share"), m.ref(Reordering{}))
	case LatencyTarget:
		return anyOf(time, m.ref(LatencyTarget{}))
	case Links:
		return m.ref(ConditionsChange{}, Links{})
	case LinkConditions:
		return m.ref(ConditionsChange{}, pairForm{})
	case Client:
		return m.ref(Client{}, clientForm{})
	case Operation:
		return m.forms(operationForms, Operation{})
	case ListStep:
		return m.forms(listStepForms)
	case Entry:
		return m.forms(entryForms, Entry{})
	case expect.Wait:
		return m.namedRef("WaitExpectation", waitForm{})
	case []expect.InDoubt:
		return m.namedRef("InDoubtExpectation", inDoubtForm{})
	case []expect.Stat:
		return m.namedRef("StatsExpectation", statsForm{})
	case expect.Condition:
		return m.forms(conditionForms)
	case Cut:
		one := uint64(1)
		long := m.ref(cutForm{})
		m.defs["cutForm"].MinProperties, m.defs["cutForm"].MaxProperties = &one, &one
		return anyOf(arrayOf(arrayOf(name)), enumerated([]string{"ring"}), long)
	case []expect.Availability:
		bound := m.scalar("shareBound")
		return &jsonschema.Schema{Type: "object", AdditionalProperties: anyOf(bound, &jsonschema.Schema{Type: "object", AdditionalProperties: bound})}
	case Expectation:
		s := m.ref(Expectation{})
		m.defs["Expectation"].AdditionalProperties = enumerated(verdictWords)
		return s
	}
	return nil
}

func (m *schemaMaker) forms(forms []form, base ...any) *jsonschema.Schema {
	s := &jsonschema.Schema{}
	for _, form := range forms {
		parts := slices.Clone(base)
		if form.key == "say" || form.key == "ask" {
			parts = append(parts, Claims{})
		}
		s.OneOf = append(s.OneOf, m.ref(append(parts, form.fields)...))
	}
	return s
}

func anyOf(schemas ...*jsonschema.Schema) *jsonschema.Schema {
	return &jsonschema.Schema{AnyOf: schemas}
}

func arrayOf(item *jsonschema.Schema) *jsonschema.Schema {
	return &jsonschema.Schema{Type: "array", Items: item}
}

func enumerated(words []string) *jsonschema.Schema {
	s := &jsonschema.Schema{Type: "string"}
	for _, w := range words {
		s.Enum = append(s.Enum, w)
	}
	return s
}

// scalarSchema returns the schema of a scalar by its syntax.
func scalarSchema(syntax string) *jsonschema.Schema {
	const time, fraction, relation = `([0-9]+(\.[0-9]+)?(ns|us|µs|μs|ms|s|m|h))+`, `[0-9]+(\.[0-9]+)?(%|ppm)`, `^((>=|<=|>|<|=) *)?`
	bound := func(number string) string { return relation + number + `( *(±|\+-) *` + number + ")?$" }
	pattern := func(p string) *jsonschema.Schema { return &jsonschema.Schema{Type: "string", Pattern: p} }
	zeroOr := func(p string) *jsonschema.Schema { return anyOf(pattern(p), &jsonschema.Schema{Const: 0}) }
	integer := &jsonschema.Schema{Type: "integer", Minimum: "0"}
	switch syntax {
	case "text":
		return anyOf(&jsonschema.Schema{Type: "string"}, &jsonschema.Schema{Type: "number"}, &jsonschema.Schema{Type: "boolean"})
	case asName:
		return pattern(namePattern().String())
	case "whole":
		return integer
	case "boolean":
		return &jsonschema.Schema{Type: "boolean"}
	case "duration", asInstant:
		return zeroOr("^" + time + "$")
	case "jump":
		return zeroOr("^[+-]?" + time + "$")
	case "share":
		return zeroOr("^" + fraction + "$")
	case "drift":
		return zeroOr("^-?" + fraction + "$")
	case "decimal":
		return &jsonschema.Schema{Type: "number", Minimum: "0", Maximum: "10"}
	case "rate":
		return pattern(`^[0-9]+ */`)
	case "speed":
		return zeroOr(`^[0-9]+ *([kKMG]|Ki|Mi|Gi)?B/s$`)
	case "arrow":
		return pattern(`(->|→|↔)`)
	case "shareBound":
		return zeroOr(bound("(0|" + fraction + ")"))
	case "durationBound":
		return zeroOr(bound("(0|" + time + ")"))
	case "wholeBound":
		return anyOf(integer, pattern(bound("[0-9]+")))
	}
	panic("no schema for " + syntax)
}

// fieldComments reads the comments of the fields of all structs.
func fieldComments(t *testing.T) map[string]string {
	comments := map[string]string{}
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok {
				return true
			}
			if fields, ok := spec.Type.(*ast.StructType); ok {
				for _, field := range fields.Fields.List {
					names := field.Names
					if embedded, ok := field.Type.(*ast.Ident); ok && names == nil {
						names = []*ast.Ident{embedded}
					}
					for _, name := range names {
						comments[name.Name+" of "+spec.Name.Name] = strings.TrimSpace(field.Doc.Text())
					}
				}
			}
			return false
		})
	}
	return comments
}

package historyfile

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
)

// formKind is the type of an EDN value, worded for use in error messages.
type formKind string

// The types of value that the parser of EDN and JSON distinguishes.
const (
	noForm      formKind = "" // noForm is the kind of a missing field.
	nilForm     formKind = "nil"
	boolForm    formKind = "a boolean"
	intForm     formKind = "an integer"
	floatForm   formKind = "a float"
	stringForm  formKind = "a string"
	charForm    formKind = "a character"
	keywordForm formKind = "a keyword"
	symbolForm  formKind = "a symbol"
	vectorForm  formKind = "a vector" // Lists are read as vectors too.
	setForm     formKind = "a set"
	mapForm     formKind = "a map"
)

// form is a parsed EDN or JSON value with its position in the file. Tags are dropped, so
// #jepsen.history.Op{…} is the same as {…}.
type form struct {
	kind         formKind
	text         string // text is a scalar's canonical text, without quotes or a keyword's colon.
	items        []form // items holds a collection's elements. In a map, keys and values alternate.
	line, column int
}

// String returns the parsed value as EDN. Equal values have the same text, regardless of the order
// within a set or map.
func (f form) String() string {
	switch f.kind {
	case nilForm:
		return "nil"
	case stringForm:
		return strconv.Quote(f.text)
	case keywordForm:
		return ":" + f.text
	case vectorForm, setForm, mapForm:
		return f.formatCollection()
	}
	return f.text
}

// formatCollection returns a vector, set or map as EDN, with the entries of a set or map sorted.
func (f form) formatCollection() string {
	parts := make([]string, len(f.items))
	for i := range f.items {
		parts[i] = f.items[i].String()
	}
	switch f.kind {
	case vectorForm:
		return "[" + strings.Join(parts, " ") + "]"
	case setForm:
		slices.Sort(parts)
		return "#{" + strings.Join(parts, " ") + "}"
	}
	pairs := make([]string, 0, len(parts)/2)
	for i := 0; i+1 < len(parts); i += 2 {
		pairs = append(pairs, parts[i]+" "+parts[i+1])
	}
	slices.Sort(pairs)
	return "{" + strings.Join(pairs, ", ") + "}"
}

// value converts a parsed EDN or JSON value to the content of a key in a history. Nil and a missing
// field become the absent value.
func (f form) value() history.Value {
	switch f.kind {
	case noForm, nilForm:
		return history.Value{}
	case vectorForm, setForm, mapForm, keywordForm:
		return history.Some(f.String())
	}
	return history.Some(f.text)
}

// name converts a parsed EDN or JSON value to the name of a key. The keyword :x and the string "x"
// give the same name.
func (f form) name() string {
	if f.kind == keywordForm {
		return f.text
	}
	return f.value().Text
}

// field returns the value of the named field of a parsed map. For a missing field it returns a
// placeholder (kind noForm) with the map's position in the file.
func (f form) field(name string) form {
	for i := 0; i+1 < len(f.items); i += 2 {
		if f.items[i].text == name {
			return f.items[i+1]
		}
	}
	return form{line: f.line, column: f.column}
}

// isPresent reports whether f is an actual value, rather than nil or the placeholder for a missing
// field.
func (f form) isPresent() bool { return f.kind != noForm && f.kind != nilForm }

// syntaxError returns a *SyntaxError at the line and column of this parsed value.
func (f form) syntaxError(found, expected string) error {
	return &SyntaxError{Line: f.line, Column: f.column, Found: found, Expected: expected}
}

// describe returns the type and text of a parsed value, for an error message.
func (f form) describe() string {
	switch f.kind {
	case noForm:
		return "nothing"
	case nilForm:
		return "nil"
	}
	return string(f.kind) + ", " + quote(f.String())
}

package history

import (
	"slices"
	"strconv"
	"strings"
)

// formKind is what a form is.
type formKind string

const (
	noForm      formKind = "" // a field that is not there
	nilForm     formKind = "nil"
	boolForm    formKind = "a boolean"
	intForm     formKind = "an integer"
	floatForm   formKind = "a float"
	stringForm  formKind = "a string"
	charForm    formKind = "a character"
	keywordForm formKind = "a keyword"
	symbolForm  formKind = "a symbol"
	vectorForm  formKind = "a vector" // and lists
	setForm     formKind = "a set"
	mapForm     formKind = "a map"
)

// form is one value. Tags are dropped: #jepsen.history.Op{…} is the same as {…}.
type form struct {
	kind         formKind
	text         string // of a scalar: canonical, without quotes or the colon of a keyword
	items        []form // of a map: key, value, key, value
	line, column int
}

// String renders a form. Equal ones have the same text, whatever the order in a set or map.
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

// value is a form as a Value: nil is absent. See distinguish for numbers and strings.
func (f form) value() Value {
	switch f.kind {
	case noForm, nilForm:
		return Value{}
	case vectorForm, setForm, mapForm, keywordForm:
		return Some(f.String())
	}
	return Some(f.text)
}

// name is a form as a key: there the keyword :x and the string "x" are the same.
func (f form) name() string {
	if f.kind == keywordForm {
		return f.text
	}
	return f.value().Text
}

// field returns a field of a map. A missing field has no kind, and the map's position.
func (f form) field(name string) form {
	for i := 0; i+1 < len(f.items); i += 2 {
		if f.items[i].text == name {
			return f.items[i+1]
		}
	}
	return form{line: f.line, column: f.column}
}

// isPresent reports whether a form is there and not nil.
func (f form) isPresent() bool { return f.kind != noForm && f.kind != nilForm }

func (f form) syntaxError(found, expected string) error {
	return &SyntaxError{Line: f.line, Column: f.column, Found: found, Expected: expected}
}

// describe describes what was found in a field.
func (f form) describe() string {
	switch f.kind {
	case noForm:
		return "nothing"
	case nilForm:
		return "nil"
	}
	return string(f.kind) + ", " + quote(f.String())
}

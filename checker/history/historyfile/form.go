package historyfile

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
)

// formKind is the type of an EDN value.
type formKind uint8

// The types of value that the parser of EDN and JSON distinguishes.
const (
	noForm formKind = iota // noForm is the kind of a missing field.
	nilForm
	boolForm
	intForm
	floatForm
	stringForm
	charForm
	keywordForm
	symbolForm
	vectorForm // Lists are read as vectors too.
	setForm
	mapForm
)

// String returns the name of the type for an error message.
func (k formKind) String() string {
	return [...]string{
		"nothing", "nil", "a boolean", "an integer", "a float", "a string", "a character", "a keyword", "a symbol",
		"a vector", "a set", "a map",
	}[k]
}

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

// element returns the text of a parsed value as an element of a list, set or queue.
func (f form) element() string {
	if !f.isPresent() {
		return "nil"
	}
	return f.value().Text
}

// name converts a parsed EDN or JSON value to a name. The keyword :x and the string "x" give the
// same name.
func (f form) name() string {
	if f.kind == keywordForm {
		return f.text
	}
	return f.value().Text
}

// field returns the value of the named field of a parsed map. For a missing field it returns a
// placeholder (kind noForm) with the map's position in the file.
func (f *form) field(name string) form {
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
	if !f.isPresent() {
		return f.kind.String()
	}
	return f.kind.String() + ", " + quote(f.String())
}

// isCollection reports whether f is a vector, set or map.
func (f *form) isCollection() bool { return f.kind >= vectorForm }

// equals reports whether two parsed values are equal.
func (f *form) equals(other *form) bool {
	if f.kind == other.kind && !f.isCollection() {
		return f.text == other.text
	}
	return f.String() == other.String()
}

// repeatedKey returns the first key of the map f that equals an earlier one, or nil.
func (f *form) repeatedKey() *form {
	const smallMapItems = 32 // Up to this size, comparing all pairs is faster than hashing.
	if len(f.items) <= smallMapItems {
		for i := 2; i < len(f.items); i += 2 {
			for j := 0; j < i; j += 2 {
				if f.items[i].text == f.items[j].text && f.items[i].equals(&f.items[j]) {
					return &f.items[i]
				}
			}
		}
		return nil
	}
	seen := make(map[string]bool, len(f.items)/2)
	for i := 0; i < len(f.items); i += 2 {
		key := f.items[i].String()
		if seen[key] {
			return &f.items[i]
		}
		seen[key] = true
	}
	return nil
}

// copyTo moves the elements of f, at every depth, to the end of storage, and returns the longer
// storage. Afterwards f stays valid when its reader goes on.
func (f *form) copyTo(storage []form) []form {
	first := len(storage)
	storage = append(storage, f.items...)
	f.items = storage[first:len(storage):len(storage)]
	for i := range f.items {
		if len(f.items[i].items) > 0 {
			storage = f.items[i].copyTo(storage)
		}
	}
	return storage
}

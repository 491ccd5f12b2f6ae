package historyfile

import (
	"strconv"

	"quorumlab/protocols/i18n"
)

// Place says where an operation is in a history file. It refers to the completion, which has the
// results, or to the invocation if there is no completion.
type Place struct {
	// Line is the number of the line, counted from 1.
	Line int32
	// Index is the field :index of Jepsen's event, or -1 if there is none.
	Index int32
}

// placeOf returns the place of an event in the file.
func placeOf(event form) Place {
	place := Place{Line: int32(event.line), Index: -1}
	if field := event.field("index"); field.kind == intForm {
		if index, err := strconv.ParseInt(field.text, 10, 32); err == nil {
			place.Index = int32(index)
		}
	}
	return place
}

// Places holds the place of each operation of a file. That of the operation with ID n is at n-1.
type Places []Place

// Of returns the place of the operation with the given ID, and whether it has one.
func (p Places) Of(id int) (Place, bool) {
	if id < 1 || id > len(p) {
		return Place{}, false
	}
	return p[id-1], true
}

// Describe says where the operation with the given ID is, as in "line 9, :index 8". It returns the
// empty message for an operation that is not in the file.
func (p Places) Describe(id int) i18n.Message {
	switch place, isKnown := p.Of(id); {
	case !isKnown:
		return i18n.Message{}
	case place.Index < 0:
		return i18n.New("history.place.line", "Line", int(place.Line))
	default:
		return i18n.New("history.place.index", "Line", int(place.Line), "Index", int(place.Index))
	}
}

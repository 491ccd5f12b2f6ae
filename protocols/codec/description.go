package codec

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Description says what the encoding of a concrete type means, so that two versions of a program can compare their types. It
// lists the type, and then those of its parts. It can be stored as JSON.
type Description []DescribedType

// DescribedType is one type in a Description. Its name is left out, because it may change.
type DescribedType struct {
	// Kind is the name of its reflect.Kind, followed for an array by the length.
	Kind string
	// Members holds the fields of a struct, the key and the element of a map, or the element of a slice or an array.
	Members []Member `json:",omitempty"`

	// shape is nil in another version's description.
	shape *shape
}

// Member is a part of a DescribedType.
type Member struct {
	// Name is ".Field", "[key]" or "[]". A field with the tag `formerly:"Name"` keeps that name.
	Name string
	// Type is an index in the Description.
	Type int
}

// Describe returns the description of a concrete type.
func Describe[T any]() (d Description) {
	d.add(concreteShape[T]())
	return d
}

// add returns the index of a type, which it appends if necessary.
func (d *Description) add(s *shape) int {
	if known := slices.IndexFunc(*d, func(t DescribedType) bool { return t.shape == s }); known >= 0 {
		return known
	}
	index, kind := len(*d), s.typ.Kind().String()
	if s.kind == arrayKind {
		kind = fmt.Sprint(kind, " of ", s.typ.Len())
	}
	*d = append(*d, DescribedType{Kind: kind, shape: s})
	var members []Member
	for i, f := range s.fields {
		declared := s.typ.Field(i)
		members = append(members, Member{"." + cmp.Or(declared.Tag.Get("formerly"), declared.Name), d.add(f.shape)})
	}
	if s.key != nil {
		members = append(members, Member{"[key]", d.add(s.key)})
	}
	if s.elem != nil {
		members = append(members, Member{"[]", d.add(s.elem)})
	}
	(*d)[index].Members = members
	return index
}

// UnknownField is a field that another version has appended to a struct.
type UnknownField struct {
	// Path leads to the field, as in "command.Items[].Fee".
	Path string

	// The field has the position index in owner, and the type at the position typ of description.
	owner       reflect.Type
	index, typ  int
	description Description
}

// Compare compares d, a result of Describe, with another version's description. Either may have more fields at the end of a struct, and
// Compare returns those of the other. Any other difference is an error, which names the field by a path that begins with root.
func (d Description) Compare(other Description, root string) (unknown []UnknownField, err error) {
	defer recoverFailure(&err)
	if !other.isWellFormed() {
		return nil, errors.New("the description of the types is malformed")
	}
	visited := map[[2]int]bool{}
	var compare func(ours, theirs int, path string)
	compare = func(ours, theirs int, path string) {
		if visited[[2]int{ours, theirs}] {
			return
		}
		visited[[2]int{ours, theirs}] = true
		own, their := d[ours], other[theirs]
		if own.Kind != their.Kind || own.shape.kind != structKind && len(own.Members) != len(their.Members) {
			fail("%s has the type %s in place of %s", path, own.Kind, their.Kind)
		}
		for i, member := range their.Members {
			switch {
			case i >= len(own.Members):
				unknown = append(unknown, UnknownField{path + member.Name, own.shape.typ, i, member.Type, other})
			case own.Members[i].Name != member.Name:
				fail("the field %s stands in the place of %s", path+own.Members[i].Name, path+member.Name)
			default:
				compare(own.Members[i].Type, member.Type, path+member.Name)
			}
		}
	}
	compare(0, 0, root)
	return unknown, nil
}

func (d Description) isWellFormed() bool {
	isDangling := func(m Member) bool { return m.Type < 0 || m.Type >= len(d) }
	return len(d) > 0 && !slices.ContainsFunc(d, func(t DescribedType) bool { return slices.ContainsFunc(t.Members, isDangling) })
}

// FindLostField returns the path of a field of v that is not zero, and that a program with the description other would drop. It returns
// "" if there is none. Compare must have accepted other.
func FindLostField[T any](v T, other Description) string {
	return other.findLostField(concreteShape[T](), reflect.ValueOf(v), 0)
}

func (d Description) findLostField(s *shape, v reflect.Value, typ int) (path string) {
	members := d[typ].Members
	search := func(inner *shape, value reflect.Value, member Member) {
		if rest := d.findLostField(inner, value, member.Type); rest != "" {
			path = max(path, member.Name+rest) // The result must not depend on the order of a map.
		}
	}
	switch s.kind {
	case structKind:
		for i, f := range s.fields {
			if i < len(members) {
				search(f.shape, v.Field(i), members[i])
			} else if !f.isEmpty(v.Field(i)) {
				return "." + s.typ.Field(i).Name
			}
		}
	case sliceKind, arrayKind:
		for i := range v.Len() {
			search(s.elem, v.Index(i), members[0])
		}
	case mapKind:
		for entries := v.MapRange(); entries.Next(); {
			search(s.key, entries.Key(), members[0])
			search(s.elem, entries.Value(), members[1])
		}
	}
	return path
}

// LostFieldError says that decoding would have dropped a field that is not zero.
type LostFieldError struct {
	// Path is that of the UnknownField.
	Path string
}

// Error names the field.
func (e *LostFieldError) Error() string { return "the field " + e.Path + " is unknown here" }

// Guarding returns a codec like c that drops the given fields only if they are zero. Otherwise decoding fails with a *LostFieldError.
func (c *Codec) Guarding(fields []UnknownField) *Codec {
	guarding := *c
	guarding.guarded = fields
	return &guarding
}

// skipField consumes the field at an index beyond those of the struct s.
func (d *decoder) skipField(s *shape, index uint64) {
	at := slices.IndexFunc(d.codec.guarded, func(f UnknownField) bool { return f.owner == s.typ && uint64(f.index) == index })
	if at < 0 {
		d.skip()
	} else if f := d.codec.guarded[at]; !d.skipDescribedZero(f.description, f.typ, 0) {
		fail("%w", &LostFieldError{f.Path})
	}
}

// skipDescribedZero reports whether the next item is the zero value of a described type, and if so consumes it. The bytes alone cannot
// tell, because a struct with one zero has the same encoding as a slice with one.
func (d *decoder) skipDescribedZero(description Description, typ, depth int) bool {
	t := description[typ]
	if t.Kind != reflect.Struct.String() && !strings.HasPrefix(t.Kind, reflect.Array.String()) {
		return slices.ContainsFunc([]byte{cborFalse, majorUnsigned << 5, majorBytes << 5, majorText << 5, majorArray << 5, majorMap << 5}, d.simple)
	}
	for i := range d.countOf(d.headOf(majorArray), 1) {
		if len(t.Members) == 0 || !d.skipDescribedZero(description, t.Members[i%len(t.Members)].Type, deeper(depth)) {
			return false
		}
	}
	return true
}

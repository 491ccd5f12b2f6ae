package codec

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// AppendJSON appends a compact JSON view of v, for people and traces. Field names begin in lower
// case, zero and empty fields are left out, and map keys are sorted. A struct at the top level or
// in an interface shows its registered name first: {"type":"zab.Proposal","zxid":7}. Other
// registered types, and structs with a field called Type, appear as {"type":"zab.Role","value":2}.
// An integer or string type with a String method appears as the result of that method, except that
// durations are in nanoseconds. Byte slices are in base64.
//
// Traces hold this view, so a field that is renamed must keep its old name there with a struct tag
// such as `trace:"zxid"`.
//
// Different values can have the same view: an int and an int64 look alike. AppendJSON panics if v
// holds a type that is not registered.
func (c *Codec) AppendJSON(dst []byte, v any) []byte {
	return c.appendLabelled(dst, reflect.ValueOf(v), 1)
}

// appendLabelled appends v to dst as JSON, for display and traces. If the type of v is registered
// with the codec, the JSON includes the type's name. It appends null if v is the zero
// reflect.Value. depth is the current level of nesting.
func (c *Codec) appendLabelled(dst []byte, v reflect.Value, depth int) []byte {
	if !v.IsValid() {
		return append(dst, "null"...)
	}
	s := c.lookup(v.Type())
	if s.label == nil {
		return s.appendJSON(dst, v, depth)
	}
	dst = append(dst, s.label...)
	if s.kind == pointerKind && !v.IsNil() {
		s, v = s.elem, v.Elem()
	}
	if s.inline {
		return s.appendFields(dst, v, depth, false)
	}
	return append(s.appendJSON(append(dst, `,"value":`...), v, depth), '}')
}

// appendJSON appends v, whose type s describes, as JSON for display and traces. It does not add the
// name of the type.
func (s *shape) appendJSON(dst []byte, v reflect.Value, depth int) []byte {
	switch s.kind {
	case boolKind:
		return strconv.AppendBool(dst, v.Bool())
	case intKind, uintKind, stringKind:
		return s.appendScalar(dst, v)
	case bytesKind, sliceKind:
		if s.elem.typ == bytesType.Elem() { // Elements of a named byte type may have a String method, so they are shown as a list.
			return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.Bytes()), '"')
		}
		depth = deeper(depth)
		fallthrough
	case arrayKind:
		dst = append(dst, '[')
		for i := range v.Len() {
			dst = s.elem.appendJSON(comma(dst, i), v.Index(i), depth)
		}
		return append(dst, ']')
	case mapKind:
		dst = append(dst, '{')
		keys := v.MapKeys()
		slices.SortFunc(keys, compareKeys)
		for i, key := range keys {
			dst = append(s.key.appendKey(comma(dst, i), key), ':')
			dst = s.elem.appendJSON(dst, v.MapIndex(key), deeper(depth))
		}
		return append(dst, '}')
	case structKind:
		return s.appendFields(append(dst, '{'), v, depth, true)
	case pointerKind:
		if !v.IsNil() {
			return s.elem.appendJSON(dst, v.Elem(), depth)
		}
	case interfaceKind:
		return s.codec.appendLabelled(dst, v.Elem(), deeper(depth))
	}
	return append(dst, "null"...)
}

// comma appends the comma that precedes an item of a JSON list or object, unless the item's index
// is 0.
func comma(dst []byte, index int) []byte {
	if index == 0 {
		return dst
	}
	return append(dst, ',')
}

// appendScalar appends v, an integer or a string whose type s describes, as JSON for display and
// traces.
func (s *shape) appendScalar(dst []byte, v reflect.Value) []byte {
	switch {
	case s.stringer:
		if v.CanAddr() {
			v = v.Addr() // Passing the value itself would copy it to the heap.
		}
		return appendQuoted(dst, v.Interface().(fmt.Stringer).String())
	case s.kind == intKind:
		return strconv.AppendInt(dst, v.Int(), 10)
	case s.kind == uintKind:
		return strconv.AppendUint(dst, v.Uint(), 10)
	}
	return appendQuoted(dst, v.String())
}

// appendFields appends the non-empty fields of the struct v as JSON members, followed by the
// closing brace. isFirst is true if the JSON object has no member yet, so that no leading comma is
// needed.
func (s *shape) appendFields(dst []byte, v reflect.Value, depth int, isFirst bool) []byte {
	for i := range s.fields {
		if f, part := &s.fields[i], v.Field(i); !f.isEmpty(part) {
			if !isFirst {
				dst = append(dst, ',')
			}
			dst, isFirst = f.appendJSON(append(dst, f.name...), part, depth), false
		}
	}
	return append(dst, '}')
}

// compareKeys sorts the keys of one map type as people expect: numbers by value, strings by
// bytes, false before true, structs and arrays by their first differing part.
func compareKeys(a, b reflect.Value) (order int) {
	switch {
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	case a.Kind() == reflect.String:
		return cmp.Compare(a.String(), b.String())
	case a.Kind() == reflect.Bool:
		return cmp.Compare(strconv.FormatBool(a.Bool()), strconv.FormatBool(b.Bool()))
	}
	part, count := reflect.Value.Index, reflect.Value.Len
	if a.Kind() == reflect.Struct {
		part, count = reflect.Value.Field, reflect.Value.NumField
	}
	for i := 0; i < count(a) && order == 0; i++ {
		order = compareKeys(part(a, i), part(b, i))
	}
	return order
}

// appendKey appends a map key as a JSON string.
func (s *shape) appendKey(dst []byte, v reflect.Value) []byte {
	start := len(dst)
	dst = s.appendKeyText(dst, v, false)
	if s.kind <= stringKind && dst[start] == '"' {
		return dst
	}
	return appendQuoted(dst[:start], string(dst[start:]))
}

// appendKeyText appends the map key v as text. The fields or elements of a composite key are
// separated by commas, and nested composites are put in parentheses: 3,(7,8). isNested is true if v
// is such a part of a larger key.
func (s *shape) appendKeyText(dst []byte, v reflect.Value, isNested bool) []byte {
	switch {
	case s.kind != structKind && s.kind != arrayKind:
		return s.appendJSON(dst, v, 1)
	case isNested:
		return append(s.appendKeyText(append(dst, '('), v, false), ')')
	}
	for i := range s.memberCount() {
		part, value := s.member(v, i)
		dst = part.appendKeyText(comma(dst, i), value, true)
	}
	return dst
}

// appendQuoted appends a JSON string (RFC 8259). Bytes that are not UTF-8
// become the replacement character U+FFFD.
func appendQuoted(dst []byte, text string) []byte {
	plain := 0 // Most strings need no escapes at all.
	for plain < len(text) && text[plain] > '"' && text[plain] != '\\' && text[plain] < utf8.RuneSelf {
		plain++
	}
	dst = append(append(dst, '"'), text[:plain]...)
	for _, r := range text[plain:] {
		switch {
		case r == '"', r == '\\':
			dst = append(dst, '\\', byte(r))
		case r >= ' ':
			dst = utf8.AppendRune(dst, r)
		case r == '\n':
			dst = append(dst, `\n`...)
		case r == '\t':
			dst = append(dst, `\t`...)
		default:
			dst = fmt.Appendf(dst, `\u%04x`, r)
		}
	}
	return append(dst, '"')
}

// jsonName turns the name of a Go field into lower camel case: Zxid into
// zxid, ID into id, HTTPPort into httpPort.
func jsonName(name string) string {
	runes := []rune(name)
	for i, r := range runes {
		isLast := i+1 == len(runes)
		if !unicode.IsUpper(r) || i > 0 && !isLast && unicode.IsLower(runes[i+1]) {
			return strings.ToLower(string(runes[:i])) + string(runes[i:])
		}
	}
	return strings.ToLower(name)
}

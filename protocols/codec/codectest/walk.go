package codectest

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// place is one field or element inside a test value, with the path that leads to it, such as
// Log[3].Zxid.
type place struct {
	path string
	// exact is true if Diff would spell the path in the same way.
	exact bool
	v     reflect.Value // v is settable.
}

// walk calls visit for every field and element nested in a test value, inner ones first. v must be
// a settable interface that holds the value. Changes that visit makes are written back to v.
func walk(v reflect.Value, visit func(place)) {
	walkFrom(place{exact: true, v: v}, visit)
}

// walkFrom calls visit for every field and element nested in p's value, inner ones first, and then
// for p itself.
func walkFrom(p place, visit func(place)) {
	switch p.v.Kind() {
	case reflect.Struct:
		for i := range p.v.NumField() {
			name := p.v.Type().Field(i).Name
			if p.path != "" {
				name = p.path + "." + name
			}
			walkFrom(place{name, p.exact, p.v.Field(i)}, visit)
		}
	case reflect.Slice, reflect.Array:
		if !isLeaf(p.v) {
			for i := range p.v.Len() {
				inner := fmt.Sprintf("%s[%d]", p.path, i)
				walkFrom(place{inner, p.exact, p.v.Index(i)}, visit)
			}
		}
	case reflect.Map:
		for _, key := range keysOf(p.v) {
			text, exact := keyText(key)
			elem := copyOf(p.v.MapIndex(key))
			walkFrom(place{p.path + "[" + text + "]", p.exact && exact, elem}, visit)
			p.v.SetMapIndex(key, elem)
		}
	case reflect.Interface:
		if !p.v.IsNil() {
			held := copyOf(p.v.Elem())
			walkFrom(place{p.path, p.exact, held}, visit)
			p.v.Set(held)
		}
	case reflect.Pointer:
		if !p.v.IsNil() {
			walkFrom(place{p.path, p.exact, p.v.Elem()}, visit)
		}
	}
	visit(p)
}

// copyOf returns a settable shallow copy of v.
func copyOf(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	return c
}

// isLeaf reports whether v is a value, such as a number or a string, that codec.Diff compares as a
// whole instead of part by part.
func isLeaf(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Struct, reflect.Array, reflect.Map, reflect.Interface, reflect.Pointer:
		return false
	case reflect.Slice:
		return v.Type().Elem() == reflect.TypeFor[byte]()
	default:
		return true
	}
}

// changeLeaf assigns a different value to v, which is a boolean, an integer, a string or a byte
// slice.
func changeLeaf(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.String:
		v.SetString(v.String() + "!")
	case reflect.Slice:
		raw := slices.Clone(v.Bytes())
		v.SetBytes(append(raw, 7))
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(v.Int() ^ 1)
	default:
		v.SetUint(v.Uint() ^ 1)
	}
}

// keysOf returns the keys of a map in a fixed order.
func keysOf(v reflect.Value) []reflect.Value {
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int {
		return strings.Compare(fmt.Sprintf("%#v", a), fmt.Sprintf("%#v", b))
	})
	return keys
}

// keyText formats a map key as it appears in the paths that codec.Diff reports, so that tests can
// predict those paths. It reports false if the key needs escapes, which it does not reproduce.
func keyText(key reflect.Value) (text string, exact bool) {
	if key.Type() == reflect.TypeFor[time.Duration]() {
		return fmt.Sprint(key.Int()), true
	}
	if s, ok := key.Interface().(fmt.Stringer); ok && isLeaf(key) && key.Kind() != reflect.Bool {
		return quoted(s.String())
	}
	var parts []reflect.Value
	switch key.Kind() {
	case reflect.String:
		return quoted(key.String())
	case reflect.Struct:
		for i := range key.NumField() {
			parts = append(parts, key.Field(i))
		}
	case reflect.Array:
		for i := range key.Len() {
			parts = append(parts, key.Index(i))
		}
	default:
		return fmt.Sprint(key), true
	}
	texts := make([]string, len(parts))
	exact = true
	for i, part := range parts {
		inner, ok := keyText(part)
		if !isLeaf(part) {
			inner = "(" + inner + ")"
		}
		texts[i], exact = inner, exact && ok
	}
	return strings.Join(texts, ","), exact
}

// quoted returns text in double quotes, and reports whether it needed no escapes.
func quoted(text string) (string, bool) {
	escapes := func(r rune) bool { return r == '"' || r == '\\' || r == unicode.ReplacementChar || !strconv.IsPrint(r) }
	return strconv.Quote(text), !strings.ContainsFunc(text, escapes)
}

// equal reports whether two values of plain data are deeply equal, treating nil and empty slices
// and maps alike. As a side effect it replaces the nil ones with empty ones.
func equal(a, b any) bool {
	for _, v := range []*any{&a, &b} {
		walk(reflect.ValueOf(v).Elem(), func(p place) {
			if (p.v.Kind() == reflect.Slice || p.v.Kind() == reflect.Map) && p.v.IsNil() {
				swapNil(p)
			}
		})
	}
	return reflect.DeepEqual(a, b)
}

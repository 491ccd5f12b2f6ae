package codec

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"
)

// Kind says whether a Change is an addition, a removal or a modification.
type Kind byte

// The kinds of change.
const (
	Added   Kind = '+'
	Removed Kind = '-'
	Changed Kind = '~'
)

// String returns the sign for this kind of difference between two values: "+" for an added part,
// "-" for a removed one, and "~" for a changed one.
func (k Kind) String() string { return string(rune(k)) }

// Change is one difference between two values.
type Change struct {
	// Path locates the difference in Go's notation: Log[3].Zxid, Sessions[7], Data["x"]. It is
	// empty if the values differ as a whole.
	Path string
	// Kind says whether the part at Path was added, removed or changed.
	Kind Kind
	// Before is the JSON view of the old value, as by Codec.AppendJSON. It is "" for Added.
	Before string
	// After is the JSON view of the new value. It is "" for Removed.
	After string
}

// Diff returns the differences between two values, in the order of their fields, indices and keys.
// It descends as far as both values have the same type, and reports only the innermost parts that
// differ. An element that only one value has is one change. Nil and empty slices and maps count as
// equal.
//
// The types need not be registered with a codec. Diff panics on a value that is not plain data,
// such as a function.
func Diff(before, after any) []Change {
	var d differ
	d.walk(reflect.ValueOf(&before).Elem(), reflect.ValueOf(&after).Elem(), 0)
	for i := range d.changes {
		d.changes[i].Path = strings.TrimPrefix(d.changes[i].Path, ".")
	}
	return d.changes
}

// differ collects the differences between two values while it walks through them.
type differ struct {
	changes []Change
	// encoder provides the type descriptions that are needed to format changed values.
	encoder Encoder
}

// walk records the differences between before and after, which have the same type. The zero Value
// stands for a missing element. depth is the current nesting level.
func (d *differ) walk(before, after reflect.Value, depth int) {
	kind := before.Kind()
	switch {
	case !after.IsValid():
		d.note(Removed, before, after)
	case !before.IsValid():
		d.note(Added, before, after)
	case before.Type() == handleType:
	case kind == reflect.Struct:
		for i := range before.NumField() {
			d.within(before.Field(i), after.Field(i), depth, func() string { return "." + before.Type().Field(i).Name })
		}
	case kind == reflect.Slice && before.Type().Elem() == bytesType.Elem():
		if !bytes.Equal(before.Bytes(), after.Bytes()) {
			d.note(Changed, before, after)
		}
	case kind == reflect.Slice, kind == reflect.Array:
		for i := range max(before.Len(), after.Len()) {
			d.within(element(before, i), element(after, i), deeper(depth), func() string { return "[" + strconv.Itoa(i) + "]" })
		}
	case kind == reflect.Map:
		keys := append(before.MapKeys(), after.MapKeys()...)
		slices.SortFunc(keys, compareKeys)
		for _, key := range slices.CompactFunc(keys, reflect.Value.Equal) {
			d.within(before.MapIndex(key), after.MapIndex(key), deeper(depth), func() string {
				return "[" + string(d.shape(key.Type()).appendKeyText(nil, key, false)) + "]"
			})
		}
	case kind == reflect.Interface, kind == reflect.Pointer:
		d.indirect(before, after, depth)
	case !before.Equal(after):
		d.note(Changed, before, after)
	}
}

// within compares one field or element of two larger values, and records the differences. Its first
// two arguments are the old and the new value of that part. The callback name returns the part's
// piece of the path, such as ".Log" or "[3]", which is put in front of each difference's path. It
// is a callback so that equal parts cost no string formatting.
func (d *differ) within(before, after reflect.Value, depth int, name func() string) {
	known := len(d.changes)
	d.walk(before, after, depth)
	if len(d.changes) > known {
		prefix := name()
		for i := known; i < len(d.changes); i++ {
			d.changes[i].Path = prefix + d.changes[i].Path
		}
	}
}

// element returns element i of a list, or the zero Value if the list is shorter.
func element(list reflect.Value, i int) reflect.Value {
	if i < list.Len() {
		return list.Index(i)
	}
	return reflect.Value{}
}

// indirect compares the values that two interfaces or pointers refer to.
func (d *differ) indirect(before, after reflect.Value, depth int) {
	was, is := before.Interface(), after.Interface()
	switch {
	case *(*ifaceHeader)(unsafe.Pointer(&was)) == *(*ifaceHeader)(unsafe.Pointer(&is)): // Clones share immutable values, which are then equal.
	case after.IsNil():
		d.note(Removed, before, reflect.Value{})
	case before.IsNil():
		d.note(Added, reflect.Value{}, after)
	case before.Elem().Type() != after.Elem().Type():
		d.note(Changed, before, after)
	default:
		d.walk(before.Elem(), after.Elem(), deeper(depth))
	}
}

// note records one difference between the values being compared. For an addition or a removal, the
// missing value is the zero reflect.Value.
func (d *differ) note(kind Kind, before, after reflect.Value) {
	change := Change{Kind: kind, Before: d.text(before), After: d.text(after)}
	if kind == Changed && change.Before == change.After {
		change.Before, change.After = d.exactText(before), d.exactText(after)
	}
	d.changes = append(d.changes, change)
}

// text returns v as JSON for display, or "" for the zero reflect.Value.
func (d *differ) text(v reflect.Value) string {
	if !v.IsValid() {
		return ""
	}
	return string(d.shape(v.Type()).appendJSON(nil, v, 1))
}

// exactText formats v more precisely than JSON does. It is used when two values differ but have the
// same JSON form, such as int(1) and int64(1).
func (d *differ) exactText(v reflect.Value) string {
	if v.Kind() == reflect.Interface {
		v = v.Elem()
		return v.Type().String() + "(" + d.text(v) + ")"
	}
	switch {
	case v.Kind() == reflect.String:
		return strconv.Quote(v.String())
	case v.CanInt() || v.CanUint():
		return fmt.Sprintf("%d", v.Interface()) // This bypasses the String method.
	}
	return d.text(v)
}

// shape returns the codec's description of type t, which is needed to format its values. The type
// need not be registered.
func (d *differ) shape(t reflect.Type) *shape {
	codec := d.encoder.open()
	if t.Kind() == reflect.Pointer {
		return codec.lookup(t)
	}
	return codec.shape(t, t.String())
}

package statemachine

import (
	"reflect"
	"time"

	"quorumlab/protocols/codec"
)

// Now is the type of a field of a command that receives the agreed time. replica.Now describes it.
type Now struct {
	// UnixNano is the number of nanoseconds since 1970.
	UnixNano int64
}

// Time returns the time in UTC, because the replicas' local zones may differ.
func (n Now) Time() time.Time { return time.Unix(0, n.UnixNano).UTC() }

// NewCommand returns the command for a copy of value, which is submitted at a time in nanoseconds since 1970. It marks each
// Now, unless that has the tag `replica:"later"`. So one that was appended to the struct stays zero in older commands, and
// a peer that lacks it notices its use.
func NewCommand[C any](value C, now int64) Command[C] {
	c := Command[C]{Value: codec.Copy(value), Time: now}
	visitNow(reflect.ValueOf(&c.Value).Elem(), "", func(field reflect.Value, tag reflect.StructTag) {
		if field.SetInt(1); tag.Get("replica") == "later" {
			field.SetZero()
		}
	})
	return c
}

// Argument returns a copy of the application's command for Apply, and the agreed time, given that of the previous command.
func (c Command[C]) Argument(previous int64) (argument C, now int64) {
	argument, now = codec.Copy(c.Value), max(previous, c.Time)
	visitNow(reflect.ValueOf(&argument).Elem(), "", func(field reflect.Value, _ reflect.StructTag) {
		if !field.IsZero() {
			field.SetInt(now)
		}
	})
	return argument, now
}

// visitNow calls visit with the field UnixNano of each Now in v, and the tags of the fields that lead to it.
func visitNow(v reflect.Value, tag reflect.StructTag, visit func(reflect.Value, reflect.StructTag)) {
	switch {
	case v.Kind() != reflect.Struct:
	case v.Type() == reflect.TypeFor[Now]():
		visit(v.Field(0), tag)
	default:
		for i := range v.NumField() {
			if field := v.Field(i); field.Kind() == reflect.Struct {
				visitNow(field, tag+" "+v.Type().Field(i).Tag, visit)
			}
		}
	}
}

// hidesNow reports whether a type has a Now where visitNow does not look. isHidden says whether t itself is in such a place.
func hidesNow(t reflect.Type, isHidden bool, seen map[reflect.Type]bool) bool {
	if t == reflect.TypeFor[Now]() || isHidden && seen[t] {
		return isHidden && t == reflect.TypeFor[Now]()
	}
	seen[t] = isHidden
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			if hidesNow(t.Field(i).Type, isHidden, seen) {
				return true
			}
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		return hidesNow(t.Elem(), true, seen)
	}
	return false
}

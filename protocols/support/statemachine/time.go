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

// Argument returns a copy of the application's command for Apply, and the agreed time, given that of the previous command.
func (c Command[C]) Argument(previous int64) (argument C, now int64) {
	argument, now = codec.Copy(c.Value), max(previous, c.Time)
	setNow(reflect.ValueOf(&argument).Elem(), now)
	return argument, now
}

func setNow(v reflect.Value, now int64) {
	switch {
	case v.Kind() != reflect.Struct:
	case v.Type() == reflect.TypeFor[Now]():
		v.Field(0).SetInt(now)
	default:
		for i := range v.NumField() {
			setNow(v.Field(i), now)
		}
	}
}

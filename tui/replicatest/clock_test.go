package replicatest

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

var currentTime = time.Now

type (
	direct         struct{}
	byMethod       struct{}
	byVariable     struct{}
	innocent       struct{}
	generic[T any] struct{}
)

func (*direct) Apply(until int64) bool         { return time.Now().Unix() < until }
func (m *byMethod) Apply(start time.Time) bool { return m.hasExpired(start) }
func (*byMethod) hasExpired(t time.Time) bool  { return time.Since(t) > time.Second }
func (byVariable) Apply(until int64) bool      { return currentTime().Unix() < until }
func (*generic[T]) Apply(T) time.Time          { return time.Now() }

func (*innocent) Apply(seconds int64) time.Time {
	currentTime := time.Unix(seconds, 0)
	return currentTime
}

func TestClockIsFoundInTheSource(t *testing.T) {
	for machine, want := range map[any]string{&direct{}: "time.Now", &byMethod{}: "time.Since", &byVariable{}: "time.Now", &generic[int]{}: "time.Now", &innocent{}: ""} {
		if found := findClockRead(reflect.TypeOf(machine)); !strings.HasPrefix(found, want) || want == "" && found != "" {
			t.Errorf("%T: found %q, want %q", machine, found, want)
		}
	}
}

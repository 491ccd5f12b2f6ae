package harness

import (
	"bytes"
	"errors"
	"reflect"
	"regexp"
	"testing"
	"testing/synctest"
	"time"
)

func TestLabgobCarriesRegisteredCommands(t *testing.T) {
	type (
		put struct{ Key string }
		get struct{ Key string }
	)
	Register(put{})
	RegisterName("get", get{})
	var buffer bytes.Buffer
	var got []testEntry
	want := []testEntry{{1, put{"x"}}, {2, get{"y"}}}
	if err := errors.Join(NewEncoder(&buffer).Encode(want), NewDecoder(&buffer).Decode(&got)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestHelpersOfTheTester(t *testing.T) {
	if text := Randstring(200); !regexp.MustCompile(`^[a-z]{200}$`).MatchString(text) {
		t.Errorf("Randstring gives %q", text)
	}
	synctest.Test(t, func(t *testing.T) {
		if got := time.Unix(0, GetAnnotatorTimestamp()); !got.Equal(time.Now()) {
			t.Errorf("the timestamp is %v at %v", got, time.Now())
		}
	})
}

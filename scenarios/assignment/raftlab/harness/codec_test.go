package harness

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"math"
	"reflect"
	"testing"
	"time"
)

type testEntry struct {
	Term    uint64
	Command any
}

type testMessage struct {
	Term    int
	Success bool
	Text    string
	Data    []byte
	Entries []testEntry
	Last    *testEntry
	Sent    time.Time
	Votes   map[int]bool
	Load    float64
	hidden  int
}

// gob is the oracle. The target is not zero, because a solution may reuse a reply.
func TestFieldsArriveAsThroughGob(t *testing.T) {
	for _, sent := range []testMessage{
		{},
		{Term: -1, Success: true, Text: "\"é\n", Data: []byte("abc"), hidden: 1},
		{Term: math.MinInt32, Text: "\xff", Data: []byte{0xff, 0}, Votes: map[int]bool{1: true}, Load: 0.5, Sent: time.Unix(5, 0).UTC()},
		{Entries: []testEntry{{}, {math.MaxUint64, "c1.1"}, {1, 7}, {1, ""}}, Last: &testEntry{2, []byte("x")}},
	} {
		got := testMessage{Term: 9, Success: true, Text: "old"}
		want := got
		var stream bytes.Buffer
		if err := gob.NewEncoder(&stream).Encode(sent); err != nil || gob.NewDecoder(&stream).Decode(&want) != nil {
			t.Fatal(sent, err)
		}
		text := append(appendFields([]byte(`{"type":"x"`), reflect.ValueOf(sent)), '}')
		var fields map[string]any
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&fields); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if decodeFields(fields, reflect.ValueOf(&got)); !reflect.DeepEqual(got, want) {
			t.Errorf("%s arrives as %+v, want %+v", text, got, want)
		}
	}
}

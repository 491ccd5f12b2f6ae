package i18n_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols/i18n"
)

func nested() i18n.Message {
	write := i18n.New("test.write", "Key", "x", "Value", "", "Step", i18n.Step(3))
	return i18n.New("test.read", "At", 7*time.Second, "Count", uint16(2), "Step", i18n.Step(9),
		"Earlier", i18n.And(write, i18n.Message{}, i18n.Lookup("test.other", "another")))
}

func ExampleNew() {
	fmt.Println(nested())
	// Output: test.read(At=7s, Count=2, Step=9, Earlier=list.and(test.write(Key=x, Value=, Step=3), another))
}

func TestStepsIncludeNestedMessages(t *testing.T) {
	if got := nested().Steps(); !slices.Equal(got, []uint64{9, 3}) {
		t.Errorf("steps are %v, want [9 3]", got)
	}
}

func TestJSONRoundTrip(t *testing.T) {
	for _, want := range []i18n.Message{{}, i18n.Plain("plain"), nested()} {
		data, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got i18n.Message
		if err := json.Unmarshal(data, &got); err != nil || !got.Equal(want) {
			t.Errorf("%s decodes to %v (error %v), want %v", data, got, err, want)
		}
	}
}

package codec_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// order holds a type in each kind of container, and itself.
type order[T any] struct {
	Items map[string][][1]T
	Parts []order[T]
}

func orderOf[T any](item T) order[T] {
	return order[T]{Parts: []order[T]{{Items: map[string][][1]T{"a": {{item}}}}}}
}

type (
	payment  struct{ From, To string }
	extended struct {
		From, To string
		Fee      struct{ Cents [2]int }
		Shares   []int
		Notes    map[string]bool
	}
)

// describeOrder returns a description as another program would receive it.
func describeOrder[T any]() (d codec.Description) {
	text, _ := json.Marshal(codec.Describe[order[T]]())
	json.Unmarshal(text, &d)
	return d
}

func TestCompareNamesTheFieldThatWouldBeMisread(t *testing.T) {
	const at = "c.Items[][][]"
	type renamed struct {
		Payer string `formerly:"From"`
		To    string
	}
	type retyped struct {
		From string
		To   []byte
	}
	for name, c := range map[string]struct {
		own  codec.Description
		want string
	}{
		"same":        {codec.Describe[order[payment]](), "0 <nil>"},
		"appended":    {codec.Describe[order[extended]](), "0 <nil>"},
		"tagged":      {codec.Describe[order[renamed]](), "0 <nil>"},
		"older":       {codec.Describe[order[struct{ From string }]](), "1 <nil>"},
		"swapped":     {codec.Describe[order[struct{ To, From string }]](), "0 the field " + at + ".To stands in the place of " + at + ".From"},
		"removed":     {codec.Describe[order[struct{ To string }]](), "0 the field " + at + ".To stands in the place of " + at + ".From"},
		"inserted":    {codec.Describe[order[struct{ From, Via, To string }]](), "0 the field " + at + ".Via stands in the place of " + at + ".To"},
		"retyped":     {codec.Describe[order[retyped]](), "0 " + at + ".To has the type slice in place of string"},
		"other key":   {codec.Describe[struct{ Items map[int][][1]payment }](), "0 c.Items[key] has the type int in place of string"},
		"other array": {codec.Describe[struct{ Items map[string][][2]payment }](), "0 c.Items[][] has the type array of 2 in place of array of 1"},
	} {
		if unknown, err := c.own.Compare(describeOrder[payment](), "c"); fmt.Sprint(len(unknown), " ", err) != c.want {
			t.Errorf("%s: there are %d unknown fields, and the error is %v", name, len(unknown), err)
		}
	}
	for _, malformed := range []codec.Description{nil, {{Kind: "slice"}}, {{Kind: "slice", Members: []codec.Member{{Name: "[]", Type: 1}}}}} {
		if _, err := codec.Describe[[]int]().Compare(malformed, "c"); err == nil {
			t.Errorf("%v is accepted", malformed)
		}
	}
}

func TestAppendedFieldCountsOnlyIfItIsUsed(t *testing.T) {
	newer, _ := codec.NewCodec(protocols.Types{"order": order[extended]{}})
	older, _ := codec.NewCodec(protocols.Types{"order": order[payment]{}})
	unknown, _ := codec.Describe[order[payment]]().Compare(describeOrder[extended](), "")
	for field, item := range map[string]extended{
		"":       {Shares: []int{}},
		"Fee":    {Fee: struct{ Cents [2]int }{[2]int{0, 1}}},
		"Shares": {Shares: []int{0}},
		"Notes":  {Notes: map[string]bool{"": false}},
	} {
		item.To = "Bob"
		value, isUsed := orderOf(item), field != ""
		if path := codec.FindLostField(value, describeOrder[payment]()); isUsed && path != ".Parts[].Items[][][]."+field || !isUsed && path != "" {
			t.Errorf("%q: the sender finds %q", field, path)
		}
		_, err := older.Guarding(unknown).DecodeCompatible(newer.Canonical(value))
		if lost, _ := errors.AsType[*codec.LostFieldError](err); isUsed && (lost == nil || lost.Path != ".Items[][][]."+field) || !isUsed && err != nil {
			t.Errorf("%q: the receiver finds %v", field, err)
		}
		if differs := codec.Hash(value, true) != codec.Hash(orderOf(payment{To: "Bob"}), true); differs != isUsed {
			t.Errorf("%q: that the hashes differ is %v", field, differs)
		}
	}
}

func TestHashTellsValuesApart(t *testing.T) {
	type value struct {
		A, B  int
		List  []string
		Table map[int]int
		Pair  [2]bool
	}
	seen := map[uint64]value{}
	for _, v := range []value{
		{},
		{A: 1},
		{B: 1},
		{A: -1},
		{A: 1, B: 2},
		{A: 2, B: 1},
		{List: []string{""}},
		{List: []string{"", ""}},
		{List: []string{"a", "b"}},
		{List: []string{"b", "a"}},
		{Table: map[int]int{0: 0}},
		{Table: map[int]int{1: 2, 3: 4}},
		{Table: map[int]int{1: 4, 3: 2}},
		{Pair: [2]bool{true, false}},
		{Pair: [2]bool{false, true}},
	} {
		if other, isSeen := seen[codec.Hash(v, true)]; isSeen {
			t.Errorf("%v has the hash of %v", v, other)
		}
		seen[codec.Hash(v, true)] = v
	}
	if codec.Hash([]int{1, 2}, false) != codec.Hash([]int{2, 1}, false) || codec.Hash([]int{1, 2}, false) == codec.Hash([]int{0, 3}, false) {
		t.Error("without the order, the hash is not that of the elements")
	}
}

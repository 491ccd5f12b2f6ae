package codec_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"quorumlab/protocols/codec"
)

// account is a type that changes from version to version. Types that are declared in a
// function have the same full name, so that earlier and later can be other versions of it.
type account struct {
	Owner  string
	Limits map[string]int8
	Last   any
}

type accounts struct {
	All   []account
	Named map[string]account
}

func codecOf(t testing.TB, zeros ...any) *codec.Codec {
	t.Helper()
	codec, err := codec.NewCodec(codec.ByGoName(zeros...))
	if err != nil {
		t.Fatal(err)
	}
	return codec
}

// earlier returns accounts as a version wrote them that knew only their owners.
func earlier(t testing.TB) []byte {
	type account struct{ Owner string }
	type accounts struct {
		All   []account
		Named map[string]account
	}
	return codecOf(t, accounts{}).Canonical(accounts{All: []account{{"a"}, {"b"}}, Named: map[string]account{"c": {"c"}}})
}

// later returns accounts as a version writes them that adds fields, one with a type of its own.
func later(t testing.TB) []byte {
	type novelty struct{ Parts []any }
	type account struct {
		Owner  string
		Limits map[string]int8
		Last   any
		Added  any
		Count  uint64
	}
	type accounts struct {
		All   []account
		Named map[string]account
		Added map[string]bool
	}
	added := account{Owner: "a", Limits: map[string]int8{"x": 1}, Last: 7, Count: 1 << 40}
	added.Added = novelty{[]any{novelty{}, nil, true, -1, []byte{1}, "text"}}
	return codecOf(t, accounts{}, novelty{}).Canonical(accounts{
		All: []account{added, {Owner: "b"}}, Named: map[string]account{"c": added}, Added: map[string]bool{"y": true, "z": false},
	})
}

func TestDecodeCompatibleReadsOtherVersions(t *testing.T) {
	codec := codecOf(t, accounts{})
	full := account{Owner: "a", Limits: map[string]int8{"x": 1}, Last: 7}
	empty := func(owner string) account { return account{Owner: owner, Limits: map[string]int8{}} }
	for _, test := range []struct {
		name  string
		bytes []byte
		want  accounts
	}{
		{"earlier", earlier(t), accounts{All: []account{empty("a"), empty("b")}, Named: map[string]account{"c": empty("c")}}},
		{"later", later(t), accounts{All: []account{full, empty("b")}, Named: map[string]account{"c": full}}},
	} {
		if v, err := codec.Decode(test.bytes); err == nil {
			t.Errorf("%s: Decode accepts %+v", test.name, v)
		}
		for size := 1; size <= len(test.bytes); size++ {
			rest := test.bytes
			got, err := codec.DecodePieces(uint64(len(rest)), func() ([]byte, error) {
				piece := rest[:min(size, len(rest))]
				rest = rest[len(piece):]
				return piece, nil
			})
			if err != nil || !reflect.DeepEqual(got, test.want) {
				t.Fatalf("%s, in pieces of %d: %+v, %v; want %+v", test.name, size, got, err, test.want)
			}
		}
		if got, err := codec.DecodeCompatible(test.bytes); err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %+v, %v; want %+v", test.name, got, err, test.want)
		}
		for cut := range test.bytes {
			if v, err := codec.DecodeCompatible(test.bytes[:cut]); err == nil {
				t.Errorf("%s: accepts %+v from its first %d bytes", test.name, v, cut)
			}
		}
	}
}

// The error for a type that only a later version knows says whether that type is the whole value.
// Bytes that no version writes give a different error.
func TestUnknownTypes(t *testing.T) {
	type novelty struct{ Text string }
	writer := codecOf(t, account{}, novelty{})
	whole, inside := writer.Canonical(novelty{"new"}), writer.Canonical(account{Last: novelty{"new"}})
	for _, test := range []struct {
		name                string
		bytes               []byte
		wantUnknown, wantIn bool
	}{
		{"whole", whole, true, false},
		{"inside", inside, true, true},
		{"cut", whole[:len(whole)-1], false, false},
		{"followed", append(whole[:len(whole):len(whole)], 0), false, false},
		{"malformed", append(whole[:5:5], 0x81, 0xff), false, false},
		{"endless", append(whole[:5:5], 0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff), false, false},
	} {
		v, err := codecOf(t, account{}).DecodeCompatible(test.bytes)
		unknown, ok := errors.AsType[*codec.UnknownTypeError](err)
		if err == nil || ok != test.wantUnknown || ok && unknown.Inside != test.wantIn {
			t.Errorf("%s: %+v, %v (%+v)", test.name, v, err, unknown)
		}
	}
}

type byPlace struct{ Of map[place]bool }

type place struct{ Row uint8 }

// What tells keys apart must not be ignored: entries would be lost.
func TestKeysThatBecomeEqualAreRefused(t *testing.T) {
	this := codecOf(t, byPlace{})
	type place struct{ Row, Column uint8 }
	type byPlace struct{ Of map[place]bool }
	write := func(places map[place]bool) []byte { return codecOf(t, byPlace{}).Canonical(byPlace{places}) }
	if _, err := this.DecodeCompatible(write(map[place]bool{{1, 1}: true, {2, 1}: true})); err != nil {
		t.Error(err)
	}
	_, err := this.DecodeCompatible(write(map[place]bool{{1, 1}: true, {1, 2}: true}))
	if err == nil || !strings.Contains(err.Error(), "differ only in fields") {
		t.Errorf("error %v", err)
	}
}

package codec_test

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols/codec"
)

type (
	shelf struct {
		Name   string
		Count  int8
		Covers [][]byte
		ByYear map[uint16][]string
		Sides  [2]map[position]string
	}
	position struct {
		Row  int
		Left bool
	}
	archive struct {
		Shelves []shelf
		ByName  map[string]shelf
		Version uint64
	}
)

func TestSplitPartsAreSmallAndJoinToTheWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var encoder codec.Encoder
		whole, size := rapid.Make[archive]().Draw(t, "whole"), rapid.IntRange(1, 500).Draw(t, "size")
		encoded := encoder.Append(nil, whole)
		const tagBytes = 5
		if bound := codec.Size(whole); len(encoded) > bound+tagBytes {
			t.Fatalf("the size is %d, but the encoding has %d bytes", bound, len(encoded))
		}
		longestKey := 0
		for key := range whole.ByName {
			longestKey = max(longestKey, len(key))
		}
		parts := codec.Split(whole, size)
		for _, part := range parts {
			if got := len(encoder.Append(nil, part.Value)); got > size+longestKey+60 {
				t.Fatalf("a part has %d bytes: %+v", got, part)
			}
		}
		if changes := codec.Diff(parts, codec.Split(codec.Copy(whole), size)); changes != nil {
			t.Fatalf("a copy has other parts: %v", changes)
		}
		if got := parts[len(parts)-1].Value.Version; got != whole.Version {
			t.Fatalf("the last part has the version %d", got)
		}
		joined, err := codec.Join(codec.Copy(parts))
		if err != nil || !bytes.Equal(encoder.Append(nil, joined), encoded) {
			t.Fatalf("%v, with the differences %v", err, codec.Diff(whole, joined))
		}
		parts = nil
		for _, build := range codec.SplitLazily(whole, size) {
			build() // A part is built again when it is resent.
			parts = append(parts, build())
		}
		joined, err = codec.Join(codec.Copy(parts))
		if err != nil || !bytes.Equal(encoder.Append(nil, joined), encoded) {
			t.Fatalf("split lazily: %v, with the differences %v", err, codec.Diff(whole, joined))
		}
	})
}

func TestJoinSurvivesForgedParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		_, _ = codec.Join(rapid.SliceOfN(rapid.Make[codec.Part[shelf]](), 0, 4).Draw(t, "parts"))
	})
	if _, err := codec.Join([]codec.Part[position]{{Value: position{Row: 1}}, {Value: position{Row: 2}}}); err == nil {
		t.Error("two values of one number are joined")
	}
}

func TestKeysWithEqualHashesHaveOneOrder(t *testing.T) {
	whole := map[string]int{"1371838": 1, "2000402": 2}
	if table := crc32.MakeTable(crc32.Castagnoli); crc32.Checksum([]byte("1371838"), table) != crc32.Checksum([]byte("2000402"), table) {
		t.Fatal("the keys have different hashes")
	}
	for range 100 {
		if first := codec.Split(codec.Copy(whole), 18)[0].Value; len(first) != 1 || first["1371838"] != 1 {
			t.Fatalf("the first part is %v", first)
		}
	}
}

func TestOtherTypesAreNotConcrete(t *testing.T) {
	for path, err := range map[string]error{
		".Items[]":  codec.CheckConcrete[struct{ Items []any }](),
		".At.wall":  codec.CheckConcrete[struct{ At time.Time }](),
		".Next":     codec.CheckConcrete[struct{ Next *int }](),
		".Counters": codec.CheckConcrete[struct{ Counters [1 << 20]int }](),
	} {
		if err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func BenchmarkSplit(b *testing.B) {
	whole, value := map[string]string{}, strings.Repeat("x", 1000)
	for i := range 1_000_000 {
		whole[fmt.Sprint("key", i)] = value
	}
	b.Run("size", func(b *testing.B) {
		for b.Loop() {
			codec.Size(whole)
		}
	})
	b.Run("split", func(b *testing.B) {
		for b.Loop() {
			codec.Split(whole, 64<<10)
		}
	})
	b.Run("lazily", func(b *testing.B) {
		for b.Loop() {
			codec.SplitLazily(whole, 64<<10)
		}
	})
}

func TestCopyIsWhatAPeerWouldDecode(t *testing.T) {
	types, err := codec.NewCodec(codec.ByGoName(archive{}))
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		whole := rapid.Make[archive]().Draw(t, "whole")
		whole.Shelves = append(whole.Shelves, shelf{Covers: [][]byte{{}}})
		if decoded, _ := types.Decode(types.Canonical(whole)); !reflect.DeepEqual(decoded, codec.Copy(whole)) {
			t.Fatalf("decoded: %#v", decoded)
		}
	})
}

func TestValueThatIsTooDeepForAMessageHasNoSize(t *testing.T) {
	type list struct{ Next []list }
	var deep list
	for range 998 {
		deep = list{[]list{deep}}
	}
	if _, err := codec.CheckedSize(deep); err == nil {
		t.Error("it has one")
	}
}

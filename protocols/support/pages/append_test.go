package pages

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAppendIsLikeSet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := map[string]string{}
		for _, key := range rapid.SliceOfN(rapid.StringMatching("[ab]{0,9}"), 0, 400).Draw(t, "keys") {
			want[key] = strings.Repeat("v", rapid.SampledFrom([]int{0, 20, 200, 2 * maxPageSize}).Draw(t, "size"))
		}
		var p Map
		appendKeys := func(keys ...string) error {
			return p.Append(func(yield func(key, value string) bool) {
				for i := 0; i < len(keys) && yield(keys[i], want[keys[i]]); i++ {
				}
			})
		}
		for keys := range slices.Chunk(slices.Sorted(maps.Keys(want)), rapid.IntRange(1, 100).Draw(t, "at once")) {
			before := p.Copy()
			if err := appendKeys(keys...); err != nil || len(maps.Collect(before.All())) != before.Count {
				t.Fatalf("%v, or a copy has changed", err)
			}
			if appendKeys(keys[len(keys)-1]) == nil {
				t.Fatal("a key was appended twice")
			}
		}
		if p.Count != len(want) || p.Validate(func([]byte, string) bool { return true }) != nil {
			t.Fatalf("the map is malformed, or counts %d of %d keys", p.Count, len(want))
		}
		for _, key := range slices.Sorted(maps.Keys(want)) {
			if value, found := p.Get(key); !found || value != want[key] || !p.Remove(key) {
				t.Fatalf("%q has %q", key, value)
			}
		}
	})
}

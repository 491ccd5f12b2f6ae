package pages

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestPages: whatever is done, pages hold what a map holds, in order and no page too
// long; and a copy of the list is not touched by what comes after.
func TestPages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pages Map
		want := map[string]string{}
		key := rapid.OneOf(rapid.StringN(0, 3, -1), rapid.StringOfN(rapid.RuneFrom([]rune("ab")), 0, 300, -1), rapid.Custom(func(t *rapid.T) string {
			return fmt.Sprintf("key%d", rapid.IntRange(0, 400).Draw(t, "number"))
		}))
		var kept Map
		var keptWant map[string]string
		hints := []Hint{{}} // Most of them are stale, or belong to another key.
		for range rapid.IntRange(1, 300).Draw(t, "changes") {
			k := key.Draw(t, "key")
			var place Hint
			pages.GetNear(&place, k)
			hints = append(hints, place)
			hint := rapid.SampledFrom(hints).Draw(t, "hint")
			switch rapid.IntRange(0, 5).Draw(t, "change") {
			case 0:
				_, there := want[k]
				if pages.Remove(k) != there {
					t.Fatalf("remove %q: it was there: %v", k, there)
				}
				delete(want, k)
			case 1:
				kept, keptWant = pages.Copy(), maps.Clone(want)
			default:
				value := strings.Repeat("v", rapid.SampledFrom([]int{0, 1, 100, 127, 128, 1000, 5000, 20000}).Draw(t, "length"))
				pages.SetJoined(hint, k, nil, "", value)
				want[k] = value
			}
			if value, found := pages.GetNear(&hint, k); found != hasKey(want, k) || value != want[k] {
				t.Fatalf("%q is %d bytes, want %d", k, len(value), len(want[k]))
			}
		}
		removed := slices.DeleteFunc(slices.Sorted(maps.Keys(want)), func(string) bool { return rapid.Bool().Draw(t, "stays") })
		pages.RemoveSorted(removed)
		for _, k := range removed {
			delete(want, k)
		}
		checkPages(t, &pages, want)
		checkPages(t, &kept, keptWant)
		groups, err := Join(kept.Split(rapid.IntRange(0, 3000).Draw(t, "size")))
		if err != nil || !slices.EqualFunc(groups, kept.Groups, slices.Equal) {
			t.Fatalf("%d groups of %d come back: %v", len(groups), len(kept.Groups), err)
		}

		from := key.Draw(t, "from")
		var prefixed []string
		for suffix := range pages.Suffixes(from) {
			prefixed = append(prefixed, from+string(suffix))
		}
		if want := slices.DeleteFunc(slices.Sorted(maps.Keys(want)), func(key string) bool { return !strings.HasPrefix(key, from) }); !slices.Equal(prefixed, want) {
			t.Fatalf("the keys that begin with %q are %q, want %q", from, prefixed, want)
		}
		maps.DeleteFunc(want, func(key, _ string) bool { return key < from })
		if after := maps.Collect(pages.From(from)); !maps.Equal(after, want) {
			t.Fatalf("%d keys from %q on, want %d", len(after), from, len(want))
		}
	})
}

// TestRemoveSortedAcrossGroups removes runs of keys that empty many groups, and checks the map and a copy.
func TestRemoveSortedAcrossGroups(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pages Map
		var removed []string
		all, want := map[string]string{}, map[string]string{}
		run, value := rapid.IntRange(1, 300).Draw(t, "run"), strings.Repeat("v", rapid.IntRange(100, 600).Draw(t, "length"))
		removedRuns := rapid.IntRange(0, 1).Draw(t, "parity")
		for i := range 300 {
			key := fmt.Sprintf("key%03d", i)
			pages.Set(key, value)
			all[key] = value
			if i/run%2 == removedRuns {
				removed = append(removed, key)
			} else {
				want[key] = value
			}
		}
		kept := pages.Copy()
		pages.RemoveSorted(removed)
		pages.Set("key150+", value)
		want["key150+"] = value
		checkPages(t, &pages, want)
		checkPages(t, &kept, all)
	})
}

// TestPagesTakeLittleMemory: keys that come in any order take hardly more than their
// values and what they do not share.
func TestPagesTakeLittleMemory(t *testing.T) {
	const keys = 100_000
	var pages Map
	for i := range keys {
		pages.Set(fmt.Sprintf("key-%08d", i*7919%keys), "a value of 16 b.")
	}
	total := pages.Size()
	for _, group := range pages.Groups {
		total += 16 * len(group)
	}
	if each := float64(total) / keys; each > 23 {
		t.Errorf("a key of 12 bytes and its value of 16 take %.1f bytes", each)
	}
}

// TestCopyIsSmall: a node stands still while it copies all for a snapshot, so that is a small part
// of even the list of pages.
func TestCopyIsSmall(t *testing.T) {
	var pages Map
	for i := range 100_000 {
		pages.Set(fmt.Sprintf("key-%08d", i*7919%100_000), "a value of 16 b.")
	}
	list := 16 * len(slices.Concat(pages.Groups...))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	kept := pages.Copy()
	runtime.ReadMemStats(&after)
	if took := int(after.TotalAlloc - before.TotalAlloc); kept.Count != 100_000 || took > list/8 {
		t.Errorf("a copy takes %d bytes, the list of pages %d", took, list)
	}
}

func hasKey(m map[string]string, key string) bool {
	_, there := m[key]
	return there
}

func checkPages(t *rapid.T, p *Map, want map[string]string) {
	t.Helper()
	if err := p.Validate(func([]byte, string) bool { return true }); err != nil {
		t.Fatal(err)
	}
	var last string
	count := 0
	for i, page := range slices.Concat(p.Groups...) {
		if page == "" {
			t.Fatalf("page %d is empty", i)
		}
		var key []byte
		for at := 0; at < len(page); {
			shared, rest, body := keyAt(page, at)
			value, next := textAt(page, body)
			if at == 0 && shared != 0 {
				t.Fatalf("page %d begins with a key that shares %d bytes", i, shared)
			}
			if at > 0 && shared < len(last) && len(rest) > 0 && last[shared] == rest[0] {
				t.Fatalf("after %q comes %q, which shares more than %d bytes", last, rest, shared)
			}
			key = append(key[:shared], rest...)
			if count > 0 && string(key) <= last {
				t.Fatalf("%q comes after %q", key, last)
			}
			if stored, there := want[string(key)]; !there || stored != value {
				t.Fatalf("%q has %d bytes, want %d", key, len(value), len(stored))
			}
			if next == len(page) && at > 0 && len(page) > maxPageSize {
				t.Fatalf("page %d has %d bytes", i, len(page))
			}
			last, at = string(key), next
			count++
		}
	}
	if count != len(want) || p.Count != count {
		t.Fatalf("%d keys, counted %d, want %d", count, p.Count, len(want))
	}
}

// The keys before, with and after a long prefix fill many pages and groups, or none.
func TestLongPrefixes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pages Map
		var want []string
		stem := strings.Repeat("p", rapid.IntRange(maxComparedPrefix, 2*maxPageSize).Draw(t, "length"))
		for _, branch := range []string{"a", "b", "c"} {
			for i := range rapid.SampledFrom([]int{0, 1, 2, 100}).Draw(t, "keys") {
				suffix := strings.Repeat("s", i)
				pages.Set(stem+branch+suffix, "")
				if branch == "b" {
					want = append(want, suffix)
				}
			}
		}
		var got []string
		for suffix := range pages.Suffixes(stem + "b") {
			got = append(got, string(suffix))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%d suffixes, want %d", len(got), len(want))
		}
	})
}

// The middle of the range is not compared with the prefix, which a key that does not belong there shows.
func TestLongPrefixIsNotComparedWithEveryPage(t *testing.T) {
	prefix := strings.Repeat("p", maxPageSize)
	var pages Map
	for i := range 20 {
		pages.Set(prefix+numberedKey(i), "")
	}
	pages.Groups[0][7] = strings.Replace(pages.Groups[0][7], "p", "a", 1) // No binary search probes this page.
	if count := len(slices.Collect(pages.Values(prefix))); count != 20 {
		t.Errorf("the scan stops after %d keys", count)
	}
}

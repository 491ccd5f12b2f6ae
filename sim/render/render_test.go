package render_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

func ExampleIn() {
	nodes := i18n.And("n1", "n2", "n3")
	fmt.Println(render.In("en", nodes))
	fmt.Println(render.In("zh", nodes))
	// Output:
	// n1, n2 and n3
	// n1、n2 和 n3
}

func TestConjunctionJoinsOnlyTheLastTwoItems(t *testing.T) {
	for _, lang := range render.Languages() {
		got := render.In(lang, i18n.And("n1", "n2", "n3"))
		if !rendertest.SaysIn(lang, got, `^<list.and First=<list.comma First=n1 Second=n2> Second=n3>$`) {
			t.Errorf("the list in %s is %q", lang, got)
		}
	}
}

func TestLongValuesAreAbbreviated(t *testing.T) {
	for _, lang := range render.Languages() {
		for filler, limit := range map[string]int{"x": 150, "x ": 1100, "值": 1100, "\x80": 1100} {
			got := render.In(lang, i18n.And("start"+strings.Repeat(filler, 270_000)+"end", "n2"))
			if len(got) > limit || !strings.HasPrefix(got, "start") || !strings.Contains(got, "end") || utf8.ValidString(got) != utf8.ValidString(filler) {
				t.Errorf("a value of %q in %s has %d bytes: %.200q", filler, lang, len(got), got)
			}
		}
		for _, prose := range []string{strings.Repeat("A sentence. ", 100), strings.Repeat("句子。", 200), strings.Repeat("a stack frame\n", 1000)} {
			if got := render.In(lang, i18n.Plain(prose)); got != prose {
				t.Errorf("%.20q has become %q", prose, got)
			}
		}
	}
}

func TestFallbacks(t *testing.T) {
	for _, c := range []struct {
		lang    string
		message i18n.Message
		want    string
	}{
		{"zh", i18n.Plain("as written"), "as written"},
		{"zh", i18n.Lookup("nowhere.defined", "the author's English"), "the author's English"},
		{"fr", i18n.Or("a", "b"), render.English(i18n.Or("a", "b"))},
		{"en", i18n.Message{ID: "nowhere.defined"}, "nowhere.defined()"},
		{"en", i18n.Message{}, ""},
	} {
		if got := render.In(c.lang, c.message); got != c.want {
			t.Errorf("%v in %s is %q, want %q", c.message, c.lang, got, c.want)
		}
	}
}

func TestDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0 s", 40: "40 ns", 300_400: "300 µs", 999_600: "1 ms", 12_540_000: "12.5 ms", 999_990_000: "1.0 s",
		7_000_285_531: "7.0 s", 5_282_000_000: "5.282 s", -1500 * time.Millisecond: "-1.5 s",
	} {
		if got := render.Duration(d); got != want {
			t.Errorf("%d ns is shown as %q, want %q", d, got, want)
		}
	}
}

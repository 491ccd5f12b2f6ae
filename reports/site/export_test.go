package site_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/stepper"
)

// openChecked executes and checks a run of a built-in scenario.
func openChecked(t *testing.T, name string, run int) *stepper.Tree {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.LoadBuiltin(name)
	if err != nil {
		t.Fatal(err)
	}
	made, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: lab, Scenario: scenario, Seed: 1}, run)
	if err == nil {
		err = made.Branch().Check(context.Background())
	}
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func TestFormats(t *testing.T) {
	cut := site.ExportOptions{From: 10, To: 120}
	run, again := openChecked(t, "3pc-crash", 0), openChecked(t, "3pc-crash", 0)
	for _, format := range site.Formats() {
		var one, two bytes.Buffer
		if err := errors.Join(format.Write(run, cut, &one), format.Write(again, cut, &two)); err != nil {
			t.Fatalf("%s: %v", format.Name, err)
		}
		if !bytes.Equal(one.Bytes(), two.Bytes()) {
			t.Errorf("%s: the same trace gives different bytes", format.Name)
		}
		check := map[string]func(*testing.T, []byte){"html": checkPage, "svg": checkSVG, "shiviz": checkShiViz, "asciicast": checkCast}[format.Name]
		t.Run(format.Name, func(t *testing.T) { check(t, one.Bytes()) })
		if err := format.Write(run, site.ExportOptions{From: 1 << 20, To: 1 << 21}, io.Discard); err == nil {
			t.Errorf("%s: steps that do not exist are written", format.Name)
		}
	}
}

// checkPage applies the patches of a page as its script does. The last view must be the one that
// the simulator shows at that step.
func checkPage(t *testing.T, page []byte) {
	if loads := regexp.MustCompile(`<[^>]* (src|href)="[^#]|url\([^#]|@import`).Find(page); loads != nil {
		t.Errorf("the page loads something: %s", loads)
	}
	var data struct{ Recording struct{ Patches []any } }
	match := regexp.MustCompile(`const pageData = (.*);</script>`).FindSubmatch(page)
	if match == nil || json.Unmarshal(match[1], &data) != nil || len(data.Recording.Patches) < 111 {
		t.Fatalf("the page has %d views", len(data.Recording.Patches))
	}
	var last any
	for _, patch := range data.Recording.Patches {
		last = patched(last, patch)
	}
	var got site.View
	if data, err := json.Marshal(last); err != nil || json.Unmarshal(data, &got) != nil {
		t.Fatalf("the patches make no view: %v", last)
	}
	s := newSession(t)
	mustSend(t, s, openRequest(site.Link{Scenario: "3pc-crash", Seed: 1, Step: 120}))
	want := mustSend(t, s, request(stepper.Command{Name: site.SetDetail, Number: 2}))
	if want.Details.Rows, want.Settings = nil, nil; !reflect.DeepEqual(&got, want) {
		t.Errorf("the page shows\n%+v\nand the simulator\n%+v", got, want)
	}
}

func patched(value, patch any) any {
	if whole, is := patch.([]any); is {
		return whole[0]
	}
	changes := patch.(map[string]any)
	if object, is := value.(map[string]any); is {
		for name, change := range changes {
			object[name] = patched(object[name], change)
		}
		return object
	}
	list := value.([]any)
	if length, changed := changes["length"]; changed {
		n := int(patched(nil, length).(float64))
		list = append(list, make([]any, n)...)[:n]
	}
	for i := range list {
		if change, changed := changes[strconv.Itoa(i)]; changed {
			list[i] = patched(list[i], change)
		}
	}
	return list
}

func checkSVG(t *testing.T, svg []byte) {
	decoder, rows := xml.NewDecoder(bytes.NewReader(svg)), 0
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "g" && len(start.Attr) > 0 && start.Attr[0].Value == "step" {
			rows++
		}
	}
	if rows != 111 {
		t.Errorf("%d rows, want 111", rows)
	}
}

// checkShiViz parses the log as ShiViz does, and checks its vector clocks: each host counts its own
// events, and knows only events of other hosts that appear earlier in the log.
func checkShiViz(t *testing.T, log []byte) {
	pattern := regexp.MustCompile(strings.ReplaceAll(shivizPattern, "(?<", "(?P<"))
	counts := map[string]int{}
	matches := pattern.FindAllSubmatch(log, -1)
	if lines := bytes.Count(log, []byte("\n")); 2*len(matches) != lines || lines == 0 {
		t.Fatalf("%d events in %d lines", len(matches), lines)
	}
	joined := 0
	for _, m := range matches {
		host := string(m[1])
		var clock map[string]int
		if err := json.Unmarshal(m[2], &clock); err != nil {
			t.Fatal(err)
		}
		counts[host]++
		for who, n := range clock {
			if n > counts[who] || who == host && n != counts[host] {
				t.Fatalf("%s after %d events has the clock %v", host, counts[host], clock)
			}
		}
		if len(clock) > 1 {
			joined++
		}
	}
	if joined == 0 {
		t.Error("nobody heard of anybody")
	}
}

func checkCast(t *testing.T, cast []byte) {
	lines := bufio.NewScanner(bytes.NewReader(cast))
	lines.Scan()
	var header struct{ Version, Width, Height int }
	if err := json.Unmarshal(lines.Bytes(), &header); err != nil || header.Version != 2 || header.Width == 0 {
		t.Fatalf("the header is %s: %v", lines.Text(), err)
	}
	last, events := 0.0, 0
	for lines.Scan() {
		var event []any
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil || len(event) != 3 || event[1] != "o" {
			t.Fatalf("%s: %v", lines.Text(), err)
		}
		at := event[0].(float64)
		if at < last {
			t.Fatalf("time goes back from %v to %v", last, at)
		}
		last, events = at, events+1
	}
	if events < 111 {
		t.Errorf("%d events", events)
	}
}

// shivizPattern is ShiViz's default regular expression for parsing a log.
const shivizPattern = `(?<host>\S*) (?<clock>{.*})\n(?<event>.*)`

package command

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols/catalog"
)

// TestFormats: nodes of two versions of the program understand each other, and the disks that either wrote,
// or refuse each other. So of what they send and store nothing may change but that fields follow at the end
// and types are added (package state, section Versions), unless the versions of both formats change.
func TestFormats(t *testing.T) {
	const name = "testdata/formats.golden"
	now := map[string]string{}
	for _, p := range catalog.All() {
		for _, value := range p.Types.Values() {
			if of := reflect.TypeOf(value); of.Kind() != reflect.Pointer { // those are nodes
				shape(now, of)
			}
		}
	}
	versions := fmt.Sprintf("messages %d, disks %d", tcp.ProtocolVersion, wal.FormatVersion)
	lines := []string{}
	for of, fields := range now {
		lines = append(lines, of+":"+fields)
	}
	slices.Sort(lines)
	text := versions + "\n" + strings.Join(lines, "\n") + "\n"
	golden, err := os.ReadFile(name)
	if err != nil && !*update {
		t.Fatal(err)
	}
	before, known, _ := strings.Cut(string(golden), "\n")
	for line := range strings.Lines(known) {
		of, fields, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		if found, there := now[of]; before == versions && (!there || !strings.HasPrefix(found+" ", fields+" ")) {
			t.Fatalf("%s had the fields%s\nand has now    %s\nraise tcp.ProtocolVersion and durable.FormatVersion, or add new fields at the end", of, fields, found)
		}
	}
	if *update {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if text != string(golden) {
		t.Error("there are new fields or types: go test ./tui/command -run Formats -update")
	}
}

// shape notes of which types the fields of a type are, and of theirs. It returns its name.
func shape(all map[string]string, of reflect.Type) string {
	switch of.Kind() {
	case reflect.Slice, reflect.Array, reflect.Pointer:
		return "[]" + shape(all, of.Elem())
	case reflect.Map:
		return "map[" + shape(all, of.Key()) + "]" + shape(all, of.Elem())
	case reflect.Struct:
		if _, known := all[of.String()]; !known {
			all[of.String()] = ""
			fields := ""
			for field := range of.Fields() {
				fields += " " + shape(all, field.Type)
			}
			all[of.String()] = fields
		}
		return of.String()
	}
	return of.Kind().String()
}

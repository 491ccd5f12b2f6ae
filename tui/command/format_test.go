package command

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
)

// TestFormats compares the layout of everything that nodes send and store with a golden file. Two
// versions of the program can read each other's data only if types are added and fields appended
// (see "Versions" in package codec). Any other change needs new versions of both formats.
//
// The file holds registered names and positions, and no Go identifier, so renaming or moving a type
// does not change it.
func TestFormats(t *testing.T) {
	const name = "testdata/formats.golden"
	layouts := map[string]string{}
	for _, p := range catalog.All().Protocols {
		for typeName, value := range p.Types.With(codec.ContractTypes()) {
			if typ := reflect.TypeOf(value); typ.Kind() != reflect.Pointer { // Pointers are nodes, which are never stored.
				if layout := recordLayout(layouts, typeName, typ, nil); layout != "struct" {
					layouts[typeName] = " " + layout
				}
			}
		}
	}
	versions := fmt.Sprintf("messages %d, disks %d", tcp.ProtocolVersion, wal.FormatVersion)
	text := versions + "\n"
	for _, path := range slices.Sorted(maps.Keys(layouts)) {
		text += path + ":" + layouts[path] + "\n"
	}
	golden, err := os.ReadFile(name)
	if err != nil && !*update {
		t.Fatal(err)
	}
	goldenVersions, goldenLayouts, _ := strings.Cut(string(golden), "\n")
	for line := range strings.Lines(goldenLayouts) {
		path, fields, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		if now, exists := layouts[path]; goldenVersions == versions && (!exists || !strings.HasPrefix(now+" ", fields+" ")) {
			t.Fatalf("%s had the fields%s\nand now has    %s\nadd new fields at the end, or raise tcp.ProtocolVersion and wal.FormatVersion", path, fields, now)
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

// recordLayout returns the kind of a type, and stores the kinds of the fields of every struct in it
// under that struct's path. The path of a nested struct ends with the number of its field.
func recordLayout(layouts map[string]string, path string, typ reflect.Type, enclosing []reflect.Type) string {
	switch typ.Kind() {
	case reflect.Slice, reflect.Array, reflect.Pointer:
		return "[]" + recordLayout(layouts, path, typ.Elem(), enclosing)
	case reflect.Map:
		return "map[" + recordLayout(layouts, path+".key", typ.Key(), enclosing) + "]" + recordLayout(layouts, path, typ.Elem(), enclosing)
	case reflect.Struct:
		if slices.Contains(enclosing, typ) {
			return "recursive"
		}
		fields := ""
		for i := range typ.NumField() {
			fields += " " + recordLayout(layouts, fmt.Sprint(path, ".", i+1), typ.Field(i).Type, append(enclosing, typ))
		}
		layouts[path] = fields
	}
	return typ.Kind().String()
}

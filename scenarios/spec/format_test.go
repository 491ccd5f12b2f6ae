package spec

import (
	"reflect"
	"slices"
	"testing"
)

// fieldsWithoutKey lists, by struct, the fields that have no YAML key of their own. They are
// either written by a hand-written encode method or are not part of a document.
var fieldsWithoutKey = map[string][]string{
	"Run":       {"Name", "Scenario", "Design", "Failure", "FailureAt", "Program", "Service", "Expect", "Sometimes", "Required", "Unchecked", "IsTimelineWaived", "Described", "Episodic", "Subject"},
	"Links":     {"Default"},
	"Client":    {"ID", "Nodes", "Outside", "Region"},
	"Entry":     {"FollowsPrevious", "Claims", "Action"},
	"Operation": {"Kind", "Key", "Value", "Expect", "Absent", "To", "Amount", "Lists", "AlsoRead", "Body"},
	"Partition": {"Every"},

	"Expectation": {"Properties"},
}

// TestEveryFieldHasAnExplicitKey protects the format of traces, which embed a scenario. The encoder
// never derives a key from a field's name, so it would silently drop a new field without a tag.
func TestEveryFieldHasAnExplicitKey(t *testing.T) {
	var check func(typ reflect.Type)
	check = func(typ reflect.Type) {
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			check(typ.Elem())
		case reflect.Struct:
			if len(appendFields(nil, typ, nil)) == 0 {
				return // The type has a syntax of its own, which TestRenderEverything covers.
			}
			for i := range typ.NumField() {
				f := typ.Field(i)
				if f.Tag.Get("yaml") == "" && !f.Anonymous && !slices.Contains(fieldsWithoutKey[typ.Name()], f.Name) {
					t.Errorf("%s.%s has no yaml tag", typ.Name(), f.Name)
				}
				if f.Type != reflect.PointerTo(typ) { // Run.Described is a Run again.
					check(f.Type)
				}
			}
		}
	}
	for _, value := range []any{document{}, clientForm{}, pairForm{}, cutForm{}, distributionForm{}, waitForm{}, inDoubtForm{}, statsForm{}} {
		check(reflect.TypeOf(value))
	}
	for _, f := range slices.Concat(entryForms, operationForms, listStepForms, conditionForms) {
		check(reflect.TypeOf(f.fields))
	}
}

package architecture_test

import (
	"flag"
	"fmt"
	"go/types"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"quorumlab/checker/internal/architecture"
)

var update = flag.Bool("update", false, "rewrite api.txt")

var modulePrefix = strings.TrimSuffix(reflect.TypeFor[architecture.Finding]().PkgPath(), "checker/internal/architecture")

// TestAPIListing compares the public API with api.txt, so that a change of it shows in a diff. The API consists
// of the public packages, and of every type of this module that their signatures mention, directly or not.
// Such a type brings its constants along.
func TestAPIListing(t *testing.T) {
	var patterns []string
	for _, folder := range architecture.PublicPackages {
		patterns = append(patterns, modulePrefix+folder)
	}
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes | packages.NeedImports | packages.NeedDeps, Dir: moduleRoot}, patterns...)
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatal("the public packages cannot be loaded: ", err)
	}
	l := &listing{seen: map[string]bool{}}
	for _, p := range loaded {
		for _, name := range p.Types.Scope().Names() {
			if object := p.Types.Scope().Lookup(name); object.Exported() {
				l.addObject(object)
			}
		}
	}
	slices.Sort(l.lines)
	for _, line := range l.lines {
		if name, _, _ := strings.Cut(line, " "); strings.Contains(name, "internal/") {
			t.Errorf("a public signature mentions an internal type: %s", line)
		}
	}
	file := "api.txt"
	if *update {
		if err := os.WriteFile(file, []byte(strings.Join(l.lines, "")), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	listed := slices.Collect(strings.Lines(string(text)))
	for _, line := range slices.Concat(listed, l.lines) {
		_, isListed := slices.BinarySearch(listed, line)
		if _, exists := slices.BinarySearch(l.lines, line); exists != isListed {
			t.Errorf("exists: %t, listed: %t; if that is meant, run .ci/update: %s", exists, isListed, line)
		}
	}
}

// listing collects one line for each name, field and method of the API.
type listing struct {
	lines []string
	seen  map[string]bool
}

func (l *listing) addObject(object types.Object) {
	folder, isOurs := strings.CutPrefix(object.Pkg().Path(), modulePrefix)
	name := folder + "." + object.Name()
	if !isOurs || l.seen[name] {
		return
	}
	l.seen[name] = true
	switch object := object.(type) {
	case *types.Const:
		l.addLine(name+" const "+object.Val().ExactString(), object.Type())
	case *types.TypeName:
		if object.IsAlias() {
			l.addLine(name+" =", types.Unalias(object.Type()))
		} else {
			l.addType(name, object.Type().(*types.Named))
			l.addValuesOf(object)
		}
	default:
		l.addLine(name, object.Type())
	}
}

// addValuesOf adds the constants of a type, and the functions without parameters that return its values.
func (l *listing) addValuesOf(typ *types.TypeName) {
	scope := typ.Pkg().Scope()
	for _, name := range scope.Names() {
		object := scope.Lookup(name)
		t := object.Type()
		if signature, ok := t.(*types.Signature); ok && signature.Params().Len() == 0 && signature.Results().Len() == 1 {
			t = signature.Results().At(0).Type()
		}
		if object.Exported() && (types.Identical(t, typ.Type()) || types.Identical(t, types.NewSlice(typ.Type()))) {
			l.addObject(object)
		}
	}
}

func (l *listing) addType(name string, named *types.Named) {
	for parameter := range named.TypeParams().TypeParams() {
		l.addLine(fmt.Sprint(name, " parameter ", parameter.Index(), " ", parameter), parameter.Constraint())
	}
	receiver := types.Type(types.NewPointer(named))
	switch underlying := named.Underlying().(type) {
	case *types.Struct:
		l.lines = append(l.lines, name+" struct\n")
		for field := range underlying.Fields() {
			if field.Exported() && field.Embedded() {
				l.addLine(name+"."+field.Name()+" embedded", field.Type())
			} else if field.Exported() {
				l.addLine(name+"."+field.Name(), field.Type())
			}
		}
	case *types.Interface:
		l.lines = append(l.lines, name+" interface\n")
		receiver = named
	default:
		l.addLine(name+" type", underlying)
	}
	for method := range types.NewMethodSet(receiver).Methods() {
		if !method.Obj().Exported() || len(method.Index()) > 1 { // A promoted method is listed with its own type.
			continue
		}
		kind := " method"
		if types.NewMethodSet(named).Lookup(nil, method.Obj().Name()) == nil {
			kind = " pointer method"
		}
		l.addLine(name+"."+method.Obj().Name()+kind, method.Type())
	}
}

func (l *listing) addLine(head string, t types.Type) {
	l.lines = append(l.lines, fmt.Sprintln(head, types.TypeString(t, (*types.Package).Name)))
	l.addMentioned(t)
}

// addMentioned adds the named types that occur in t.
func (l *listing) addMentioned(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if t.Obj().Pkg() != nil { // The type error has no package.
			l.addObject(t.Obj())
		}
		for argument := range t.TypeArgs().Types() {
			l.addMentioned(argument)
		}
	case *types.Signature:
		for _, v := range slices.Concat(slices.Collect(t.Params().Variables()), slices.Collect(t.Results().Variables())) {
			l.addMentioned(v.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			l.addMentioned(field.Type())
		}
	case *types.Map:
		l.addMentioned(t.Key())
		l.addMentioned(t.Elem())
	case interface{ Elem() types.Type }:
		l.addMentioned(t.Elem())
	}
}

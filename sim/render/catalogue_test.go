package render

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	"quorumlab/checker/effort"

	"github.com/goccy/go-yaml"
	goi18n "github.com/nicksnyder/go-i18n/v2/i18n"
)

var placeholder = regexp.MustCompile(`\.([A-Z]\w*)[^{}]*?\}\}`)

// catalogue returns the sorted placeholders of every message of a language, by ID.
func catalogue(t *testing.T, lang string) map[string][]string {
	t.Helper()
	entries := map[string][]string{}
	paths, _ := fs.Glob(files, lang+"/*.yaml")
	for _, name := range paths {
		data, _ := files.ReadFile(name)
		file, err := goi18n.ParseMessageFileBytes(data, lang+".yaml", map[string]goi18n.UnmarshalFunc{"yaml": yaml.Unmarshal})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, m := range file.Messages {
			if prefix := strings.TrimSuffix(path.Base(name), "yaml"); !strings.HasPrefix(m.ID, prefix) {
				t.Errorf("%s: %s must begin with %q", name, m.ID, prefix)
			}
			if _, err := template.New(m.ID).Parse(m.One + m.Other); err != nil || m.Other == "" {
				t.Errorf("%s: %s is empty or malformed: %v", name, m.ID, err)
			}
			var names []string
			for _, match := range placeholder.FindAllStringSubmatch(m.One+m.Other, -1) {
				names = append(names, match[1])
			}
			entries[m.ID] = withoutCount(names)
		}
	}
	return entries
}

// withoutCount sorts names and removes duplicates and "Count", which may only select a plural form.
func withoutCount(names []string) []string {
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "Count" })
}

func TestEveryMessageIsTranslated(t *testing.T) {
	english := catalogue(t, "en")
	for _, lang := range Languages()[1:] {
		translated := catalogue(t, lang)
		for _, id := range slices.Sorted(maps.Keys(english)) {
			if got, ok := translated[id]; !ok {
				t.Errorf("%s has no translation into %s", id, lang)
			} else if !slices.Equal(got, english[id]) {
				t.Errorf("%s has the placeholders %v in %s, but %v in English", id, got, lang, english[id])
			}
		}
		for _, id := range slices.Sorted(maps.Keys(translated)) {
			// The English statements of invariants and properties are in their definitions.
			if _, ok := english[id]; !ok && !strings.HasPrefix(id, "statement.") {
				t.Errorf("%s is in the %s catalogue, but not in the English one", id, lang)
			}
		}
	}
}

// TestCodeAndCatalogueAgree reads the module's source. An ID counts as used if it is a string
// literal there, or if a literal that ends in a dot, such as "verdict.status.", is its prefix.
func TestCodeAndCatalogueAgree(t *testing.T) {
	english := catalogue(t, "en")
	literals := map[string]bool{}
	inspectModule(t, func(position token.Position, node ast.Node) {
		if text, ok := stringLiteral(node); ok {
			literals[text] = true
		}
		id, args, ok := callOfNew(node)
		if !ok {
			return
		}
		if want, ok := english[id]; !ok {
			t.Errorf("%v: %s is not in the English catalogue", position, id)
		} else if !slices.Equal(args, want) {
			t.Errorf("%v: %s is given the arguments %v, but has the placeholders %v", position, id, args, want)
		}
	})
	effort.SkipUnlessWhole(t, "../..")
	for _, id := range slices.Sorted(maps.Keys(english)) {
		used := literals[id]
		for i, c := range id {
			used = used || c == '.' && literals[id[:i+1]]
		}
		if !used {
			t.Errorf("no code uses %s", id)
		}
	}
}

// inspectModule calls visit for every syntax node of the module's production code.
func inspectModule(t *testing.T, visit func(token.Position, ast.Node)) {
	t.Helper()
	positions := token.NewFileSet()
	err := filepath.WalkDir(filepath.Join("..", ".."), func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata" || entry.Name() == ".git" && entry.IsDir():
			return filepath.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			visit(positions.Position(node.Pos()), node)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// callOfNew returns the ID and the argument names of a call of i18n.New with a literal ID.
func callOfNew(node ast.Node) (id string, args []string, ok bool) {
	call, isCall := node.(*ast.CallExpr)
	if !isCall || len(call.Args) == 0 || call.Ellipsis.IsValid() {
		return "", nil, false
	}
	function, isSelector := call.Fun.(*ast.SelectorExpr)
	if !isSelector || function.Sel.Name != "New" {
		return "", nil, false
	}
	if pkg, isName := function.X.(*ast.Ident); !isName || pkg.Name != "i18n" {
		return "", nil, false
	}
	for i := 1; i < len(call.Args); i += 2 {
		name, _ := stringLiteral(call.Args[i])
		args = append(args, name)
	}
	id, ok = stringLiteral(call.Args[0])
	return id, withoutCount(args), ok
}

func stringLiteral(node ast.Node) (string, bool) {
	literal, ok := node.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}

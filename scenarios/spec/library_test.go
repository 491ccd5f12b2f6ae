package spec_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/protocols/catalog"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/spec"
)

const libraryFolder = "../library"

func libraryVocabulary() spec.Vocabulary {
	return spec.Vocabulary{
		Protocols: append(catalog.All().Protocols, recipes.Databases()), Applications: recipes.Names(), WithApplications: recipes.WithApplications, ApplicationTypes: recipes.Types(),
		Properties: []string{
			"linearizable", "causal", "read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads",
			"read-uncommitted", "read-committed", "consistent-view", "serializable", "strict-serializable",
			"sequential", "convergence", "liveness", "bounded-cost", "lock-available", "session-expiry", "zookeeper-model",
		},
		Bounds: []string{"from", "idle", "clients", "operations", "crashes", "cuts", "losses", "timers", "ticks", "fires", "hints", "endings"},
	}
}

// libraryFiles returns the shipped scenarios by path.
func libraryFiles(t testing.TB) map[string][]byte {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(libraryFolder, "*.yaml"))
	if err != nil || len(paths) < 5 {
		t.Fatalf("found %d scenarios in the library: %v", len(paths), err)
	}
	files := map[string][]byte{}
	for _, path := range paths {
		if files[path], err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// TestLibrary checks that every built-in scenario parses, is named after its file, and cannot
// pass vacuously.
func TestLibrary(t *testing.T) {
	for path, data := range libraryFiles(t) {
		s, err := spec.Parse(path, data, libraryVocabulary())
		if err != nil {
			t.Error(err)
			continue
		}
		if stem := strings.TrimSuffix(filepath.Base(path), ".yaml"); s.Name != stem {
			t.Errorf("%s is named %s", path, s.Name)
		}
		if s.Title == "" || s.About == "" || s.Source == "" {
			t.Errorf("%s lacks a title, an about or a source", path)
		}
		for _, run := range s.Runs {
			checkExpectations(t, path, run)
		}
	}
}

func checkExpectations(t *testing.T, path string, run spec.Run) {
	t.Helper()
	if len(run.Expect.Happens) == 0 && !run.IsAnchored() || run.Expect.Properties["linearizable"] == "" {
		t.Errorf("%s, run %s: may pass vacuously", path, run.Name)
	}
}

func TestOnlyMessagesAreMessageTypes(t *testing.T) {
	for _, test := range []struct{ protocol, entry, want string }{
		{"raft", "{at: 1s, hold: {isolate: n1}, only: Vote, for: 1s}", ""},
		{"bootstrap", "{at: 1s, hold: {isolate: n1}, only: Hello, for: 1s}", ""},
		{"raft", "{at: 1s, hold: {isolate: n1}, only: Entry, for: 1s}", `unknown message type "Entry", expected one of PreVote`},
		{"raft", "{on: {send: Node}, crash: n1}", `unknown message type "Node"`},
	} {
		text := "name: test\nuntil: 5s\nprotocol: " + test.protocol + "\ntimeline: [" + test.entry + "]"
		_, err := spec.Parse("test.yaml", []byte(text), libraryVocabulary())
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: the error is %v, want %q", test.entry, err, test.want)
		}
	}
}

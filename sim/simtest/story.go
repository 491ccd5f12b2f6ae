package simtest

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"

	"quorumlab/protocols"
)

var update = flag.Bool("update", false, "rewrite the stories")

// Run plays all stories of a folder.
func Run(t *testing.T, protocol protocols.Protocol, folder string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no story in %s: %v", folder, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			told, problems := check(protocol, file, content, *update)
			for _, problem := range problems {
				t.Error(problem)
			}
			if *update && len(problems) == 0 {
				if err := os.WriteFile(file, told, 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// check plays a story twice. It returns the file as it should be, and what is
// wrong; with renew the golden text may differ.
func check(protocol protocols.Protocol, file string, content []byte, renew bool) (told []byte, problems []error) {
	text, end, problems := play(protocol, file, content)
	if problems != nil {
		return nil, problems
	}
	if again, endAgain, _ := play(protocol, file, content); text != again || end != endAgain {
		return nil, []error{fmt.Errorf("%s: played again the story differs:\n%s", file, diff.Diff("first", []byte(text), "second", []byte(again)))}
	}
	script, _, _ := strings.Cut(string(content), storyMarker+"\n")
	if told = []byte(script + storyMarker + "\n" + text); !renew && !bytes.Equal(told, content) {
		return nil, []error{fmt.Errorf("the story has changed (-update rewrites it, if that is meant):\n%s", diff.Diff(file, content, "now", told))}
	}
	return told, nil
}

// The lines that begin the parts of a story file.
const setupMarker, scriptMarker, storyMarker = "-- setup --", "-- script --", "-- output --"

// play plays a story file and returns what it led to, the bytes of the final world, and any
// problems.
func play(protocol protocols.Protocol, file string, content []byte) (text, end string, problems []error) {
	if prose := bytes.TrimSpace(content); bytes.HasPrefix(prose, []byte("-- ")) {
		return "", "", []error{fmt.Errorf("%s: a story begins with what happens and why it matters, in prose", file)}
	}
	p, read := newPlayer(protocol), func(string) {} // prose is passed over
	for i, line := range strings.Split(string(content), "\n") {
		if line = strings.TrimSpace(line); line == storyMarker {
			break
		}
		wrong := catch(func() {
			switch {
			case line == setupMarker:
				read = p.set
			case line == scriptMarker:
				p.begin()
				read = p.perform
			case line != "":
				read(line)
			}
		})
		if wrong == nil {
			continue
		}
		told := strings.SplitAfter(p.text.String(), "\n")
		problems = append(problems, fmt.Errorf("%s:%d: %q: %w\n%s", file, i+1, line, wrong, strings.Join(told[max(0, len(told)-13):], "")))
		if !wrong.unmet {
			return "", "", problems
		}
	}
	if p.text.Len() == 0 {
		return "", "", []error{fmt.Errorf("%s: there is no script", file)}
	}
	return p.text.String(), string(p.setup.Codec.Canonical(p.sim.World.State)), problems
}

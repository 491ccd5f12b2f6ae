// Mutate tests our checks: it makes small mechanical changes to a protocol, and lists those that nothing notices. It is
// a tool for contributors. Run it in the module's root:
//
//	go run ./checker/internal/mutate -sample 300 -out FOLDER twopc protocols/commit/twopc protocols/commit/internal/*
//
// The first argument is the protocol to sweep, and the others are the packages to mutate, which must have tests.
// A mutant meets the short form of those tests, and then a sweep of generated runs. It gets one line: "tests", "sweep"
// or "hangs" if it was noticed, and otherwise "survives", or "unreached" if it never changes a result. Many survivors
// are harmless, so read them rather than count them.
//
// All mutants are in one build, which stays in the folder. To search longer for one of them:
//
//	MUTANT=17 FOLDER/quorumlab check twopc
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

// labFile matches the files of a protocol that no running node executes.
var labFile = regexp.MustCompile(`_test\.go$|^(lab_|mutants|protocol|models)\w*\.go$`)

// A check hangs if it takes hangFactor times as long as without a mutant, and hangMargin more.
const hangFactor, hangMargin = 4, 5 * time.Second

// check is a command that fails if it notices a mutant.
type check struct {
	name      string
	folder    string
	arguments []string
	timeLimit time.Duration
	// baseline is its output with noMutant.
	baseline []byte
}

func main() {
	log.SetFlags(0)
	sample := flag.Int("sample", 100, "the number of mutants to try")
	seed := flag.Uint64("seed", 1, "selects the sample")
	runs := flag.Int("runs", 200, "the number of generated runs for each mutant")
	out := flag.String("out", "", "a folder outside the module, for the mutated programs")
	flag.Parse()
	if flag.NArg() < 2 || *out == "" || *sample < 1 || *runs < 1 {
		log.Fatal("usage: mutate [-sample N] [-seed N] [-runs N] -out FOLDER PROTOCOL PACKAGE...")
	}
	folder, err := filepath.Abs(*out)
	if err != nil {
		log.Fatal(err)
	}
	mutants, err := writeOverlay(folder, flag.Args()[1:])
	if err != nil {
		log.Fatal(err)
	}
	checks, err := buildChecks(folder, flag.Arg(0), flag.Args()[1:], *runs)
	if err != nil {
		log.Fatal(err)
	}
	counts := map[string]int{}
	for _, i := range rand.New(rand.NewPCG(*seed, 0)).Perm(len(mutants))[:min(*sample, len(mutants))] {
		result := try(mutants[i].number, checks)
		counts[result]++
		fmt.Printf("%s\t%v\n", result, mutants[i])
	}
	log.Printf("a sample of the %d mutants: %v", len(mutants), counts)
}

// writeOverlay writes the instrumented files of the packages into a folder, with overlay.json for the go command.
func writeOverlay(folder string, packages []string) (mutants []mutant, err error) {
	texts := map[string]string{}
	for _, name := range packages {
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, err
		}
		texts[filepath.Join(name, "is_mutant.go")] = "package " + filepath.Base(name) + switchSource
		for _, entry := range entries {
			path := filepath.Join(name, entry.Name())
			if filepath.Ext(path) != ".go" || labFile.MatchString(entry.Name()) {
				continue
			}
			source, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			if texts[path], mutants, err = instrument(path, source, mutants); err != nil {
				return nil, err
			}
		}
	}
	copies := map[string]string{}
	for path, text := range texts {
		copies[path] = filepath.Join(folder, path+".mutated")
		if err := errors.Join(os.MkdirAll(filepath.Dir(copies[path]), 0o755), os.WriteFile(copies[path], []byte(text), 0o644)); err != nil {
			return nil, err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return nil, err
	}
	return mutants, os.WriteFile(filepath.Join(folder, "overlay.json"), overlay, 0o644)
}

// buildChecks compiles the packages' tests and the lab, and sees that they pass without a mutant.
func buildChecks(folder, protocol string, packages []string, runs int) (checks []check, err error) {
	overlay, lab := "-overlay="+filepath.Join(folder, "overlay.json"), filepath.Join(folder, "quorumlab")
	builds := [][]string{{"build", overlay, "-o", lab, "."}}
	for _, name := range packages {
		tests := filepath.Join(folder, name+".test")
		builds = append(builds, []string{"test", overlay, "-vet=off", "-c", "-o", tests, "./" + name})
		checks = append(checks, check{name: "tests", folder: name, arguments: []string{tests, "-test.short", "-test.failfast"}})
	}
	// With --for, the first failure ends the sweep.
	sweep := []string{lab, "sweep", "generated:" + protocol, "--seeds", "1.." + strconv.Itoa(runs), "--for", "24h", "--jobs", "1"}
	checks = append(checks, check{name: "sweep", folder: folder, arguments: sweep})
	for _, arguments := range builds {
		if output, err := exec.Command("go", arguments...).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("go %v: %w\n%s", arguments, err, output)
		}
	}
	for i := range checks {
		start := time.Now()
		if checks[i].baseline, err = checks[i].run(context.Background(), noMutant); err != nil {
			return nil, fmt.Errorf("%v fails without a mutant: %w\n%s", checks[i].arguments, err, checks[i].baseline)
		}
		checks[i].timeLimit = hangFactor*time.Since(start) + hangMargin
	}
	return checks, nil
}

func (c *check) run(ctx context.Context, number int) (output []byte, err error) {
	command := exec.CommandContext(ctx, c.arguments[0], c.arguments[1:]...)
	command.Dir = c.folder
	command.WaitDelay = time.Second
	command.Env = append(os.Environ(), "MUTANT="+strconv.Itoa(number), "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s")
	return command.CombinedOutput()
}

// try returns what becomes of the mutant with the given number.
func try(number int, checks []check) string {
	result, reachedLine := "unreached", fmt.Appendln(nil, reachedPrefix, number)
	for _, c := range checks {
		if !bytes.Contains(c.baseline, reachedLine) {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), c.timeLimit)
		output, err := c.run(ctx, number)
		hasHung := ctx.Err() != nil
		cancel()
		switch {
		case !bytes.Contains(output, reachedLine): // Any failure has another cause.
		case hasHung:
			return "hangs"
		case err != nil:
			return c.name
		default:
			result = "survives"
		}
	}
	return result
}

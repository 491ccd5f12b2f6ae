package wasi

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/external"
)

// The modules here are assembled by hand. One from a compiler is in the script foreign of
// tui/command.

// command returns a WASI command with one page of memory whose _start has the given code.
// Function 0 is fd_read, 1 is fd_write, and 2 is _start.
func command(code ...[]byte) []byte {
	name := func(text string) []byte { return appendSized(nil, []byte(text)) }
	module := []byte("\x00asm\x01\x00\x00\x00")
	section := func(id byte, parts ...[]byte) { module = appendSized(append(module, id), slices.Concat(parts...)) }
	section(1, []byte{2, 0x60, 4, 0x7f, 0x7f, 0x7f, 0x7f, 1, 0x7f, 0x60, 0, 0})
	section(2, []byte{2}, name(wasiModuleName), name("fd_read"), []byte{0, 0}, name(wasiModuleName), name("fd_write"), []byte{0, 0})
	section(3, []byte{1, 1})
	section(5, []byte{1, 0, 1})
	section(7, []byte{2}, name("memory"), []byte{2, 0}, name("_start"), []byte{0, 2})
	section(10, []byte{1}, appendSized(nil, slices.Concat([]byte{0}, slices.Concat(code...), []byte{0x0b})))
	return module
}

// push pushes numbers that are not negative.
func push(numbers ...uint64) (code []byte) {
	for _, n := range numbers {
		if code = binary.AppendUvarint(append(code, 0x41), n); code[len(code)-1]&0x40 != 0 {
			code[len(code)-1] |= 0x80
			code = append(code, 0)
		}
	}
	return code
}

func forever(code ...[]byte) []byte {
	return slices.Concat([]byte{0x03, 0x40}, slices.Concat(code...), []byte{0x0c, 0, 0x0b})
}

var (
	store     = []byte{0x36, 2, 0}
	callRead  = []byte{0x10, 0, 0x1a}
	callWrite = []byte{0x10, 1, 0x1a}
)

func open(t *testing.T, content []byte, mode os.FileMode) (external.Program, error) {
	file := filepath.Join(t.TempDir(), "node")
	if err := os.WriteFile(file, content, mode); err != nil {
		t.Fatal(err)
	}
	var h Host
	if _, err := h.Admit(file); err != nil {
		return nil, err
	}
	return h.Open(file)
}

func start(t *testing.T, content []byte) external.Process {
	program, err := open(t, content, 0o777)
	if err != nil {
		t.Fatal(err)
	}
	p := program.Start(external.Machine{Seed: 1})
	t.Cleanup(p.Stop)
	return p
}

// Programs in Rust and C block in a read, and never poll.
func TestBlockingReadEndsTheStep(t *testing.T) {
	// The buffer is described at address 0; the read stores its length there for the write.
	p := start(t, command(forever(push(0, 64), store, push(4, 1000), store, push(0, 0, 1, 4), callRead, push(1, 0, 1, 8), callWrite)))
	for _, line := range []string{"", "one\n", "", strings.Repeat("long", 1000) + "\n"} {
		if got := p.Step(external.Input{Stdin: line}); !reflect.DeepEqual(got, external.Output{Stdout: line, Work: got.Work}) {
			t.Errorf("given %.20q: %.200v", line, got)
		}
	}
}

func TestBadModulesFail(t *testing.T) {
	for name, c := range map[string]struct {
		code []byte
		want string
	}{
		"spins":        {forever(), "never waits"},
		"spins slowly": {forever(push(0, 0, 65536), []byte{0xfc, 11, 0}), "never waits"},
		"recurses":     {[]byte{0x10, 2}, "traps (stack overflow"},
		"returns":      {nil, "exits with code 0"},
		"traps":        {[]byte{0x00}, "traps (unreachable)"},
		"grows":        {slices.Concat(push(5000), []byte{0x40, 0, 0x1a, 0x00}), "more than 256 MiB of memory"},
		"floods":       {forever(push(4, 60000), store, push(1, 0, 1, 8), callWrite), tooMuchOutput},
		"points wrong": {slices.Concat(push(1, 65535, 1, 8), callWrite), "outside its memory"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := start(t, command(c.code)).Step(external.Input{}).Failure; !strings.Contains(got, c.want) {
				t.Errorf("the failure is %q, want %q", got, c.want)
			}
		})
	}
}

func TestDamagedModulesAreRefused(t *testing.T) {
	whole := command(forever(push(0, 64), store))
	for cut := range len(whole) {
		if _, err := open(t, whole[:cut], 0o666); err == nil {
			t.Errorf("the first %d of %d bytes are accepted", cut, len(whole))
		}
	}
	if _, err := open(t, command(forever(push(63), []byte{0x24, 0})), 0o666); err == nil {
		t.Error("a module that sets the global of its fuel is accepted")
	}
	if _, err := open(t, command([]byte{0xfe, 3, 0}), 0o666); err == nil || !strings.Contains(err.Error(), "threads") {
		t.Errorf("an atomic instruction gives %v", err)
	}
}

// A byte 0x03 in an argument must not be taken for a loop.
func TestArgumentsAreNotInstructions(t *testing.T) {
	threes := slices.Repeat([]byte{3}, 16)
	code := slices.Concat(
		[]byte{0x43}, threes[:4], []byte{0x1a, 0x44}, threes[:8], []byte{0x1a},
		push(3), []byte{0xfd, 12}, threes, []byte{0xfd, 84, 0, 3, 3, 0xfd, 21, 3, 0x1a},
	)
	if got := start(t, command(code)).Step(external.Input{}).Failure; got != "exits with code 0" {
		t.Error(got)
	}
}

func TestDataSegmentsAreJoined(t *testing.T) {
	segment := func(offset uint64, text string) []byte {
		return appendSized(slices.Concat([]byte{0}, push(offset), []byte{0x0b}), []byte(text))
	}
	near := slices.Concat([]byte{3}, segment(104, "c"), segment(9000, "d"), segment(100, "ab"))
	if got, want := joinDataSegments(near), slices.Concat([]byte{2}, segment(100, "ab\x00\x00c"), segment(9000, "d")); !slices.Equal(got, want) {
		t.Errorf("the section is %q, want %q", got, want)
	}
	overlapping := slices.Concat([]byte{2}, segment(100, "ab"), segment(101, "c"))
	for _, section := range [][]byte{overlapping, near[:len(near)-1], {1, 1, 1, 'x'}} {
		if got := joinDataSegments(section); !slices.Equal(got, section) {
			t.Errorf("%q became %q", section, got)
		}
	}
}

func TestBadExecutablesFail(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("they are shell scripts")
	}
	for content, want := range map[string]string{
		"#!/bin/sh\nexit 3\n":  "exits with code 3",
		"#!/bin/sh\nkill $$\n": "is ended (signal: terminated)",
		"#!/no/such/program\n": "cannot be started",
	} {
		p, got := start(t, []byte(content)), external.Output{}
		for got.Failure == "" && got.Wake < time.Minute {
			got = p.Step(external.Input{Uptime: got.Wake})
		}
		if !strings.Contains(got.Failure, want) {
			t.Errorf("%q: the failure is %q, want %q", content, got.Failure, want)
		}
	}
}

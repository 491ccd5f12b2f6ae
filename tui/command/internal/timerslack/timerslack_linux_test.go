package timerslack

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
)

// initialVariable makes the test binary act as a program that starts with the given slack, calls
// Raise, and prints the result.
const initialVariable = "TEST_INITIAL_TIMER_SLACK"

func TestMain(m *testing.M) {
	runtime.LockOSThread()
	initial, err := time.ParseDuration(os.Getenv(initialVariable))
	if err != nil {
		m.Run()
		return
	}
	isRestarted := os.Getenv(raisedVariable) != ""
	if !isRestarted && (!isMainThread() || !setSlack(initial)) {
		fmt.Println("unavailable")
		return
	}
	Raise()
	fmt.Println(currentSlack(), "restarted:", isRestarted, os.Args[1:])
}

func TestRaise(t *testing.T) {
	for initial, want := range map[string]string{
		"50µs":  "4ms restarted: true [serve]",
		"200µs": "200µs restarted: false [serve]", // The operator has chosen this value.
	} {
		program := exec.Command(os.Args[0], "serve")
		program.Env = append(os.Environ(), initialVariable+"="+initial)
		output, err := program.Output()
		got := strings.TrimSpace(string(output))
		if got == "unavailable" {
			t.Skip("the main thread's timer slack cannot be set")
		}
		if err != nil || got != want {
			t.Errorf("with a slack of %s, the program printed %q (error: %v), want %q", initial, got, err, want)
		}
	}
}

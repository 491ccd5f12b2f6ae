package supervisor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// ss does not say that the kernel cannot end a connection, so that is inferred from what it lists.
func TestResetConnections(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for _, c := range []struct {
		name, kill string // what ss --kill does, given a file that lists the open connections
		want       error
	}{
		{"it is ended", `cat "$0.open"; : >"$0.open"`, nil},
		{"it is ended, and the node dials again", `cat "$0.open"`, nil},
		{"it has just ended by itself", `: >"$0.open"`, nil},
		{"the kernel cannot end it", `true`, ErrImpossible},
		{"there is no ss", `exit 1`, ErrImpossible},
	} {
		script := "#!/bin/sh\ncase \"$*\" in *--kill*) " + c.kill + ";; *) cat \"$0.open\";; esac\n"
		ss := filepath.Join(dir, "ss")
		if err := errors.Join(os.WriteFile(ss, []byte(script), 0o755), os.WriteFile(ss+".open", []byte("a connection\n"), 0o644)); err != nil {
			t.Fatal(err)
		}
		if err := resetConnections(Host(2)); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}

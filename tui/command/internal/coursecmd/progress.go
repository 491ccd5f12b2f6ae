package coursecmd

import (
	"os"
	"path/filepath"
	"strings"

	"quorumlab/tui/command/internal/cli"
)

// loadProgress returns the lessons and challenges that the user has completed. It also
// returns a function that saves an updated list of them in the user's configuration directory.
func loadProgress() (completed []string, save func([]string) error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return nil, func([]string) error { return err }
	}
	const name = cli.ProgramName + "/progress"
	data, _ := os.ReadFile(filepath.Join(dir, name)) // The file does not exist before the first lesson.
	return strings.Fields(string(data)), func(done []string) error {
		return cli.WriteFiles(dir, map[string][]byte{name: []byte(strings.Join(done, "\n") + "\n")})
	}
}

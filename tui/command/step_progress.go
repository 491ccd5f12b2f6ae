package command

import (
	"os"
	"path/filepath"
	"strings"
)

// progressFile is the file that lists the finished lessons, one per line.
func progressFile() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "quorumlab", "progress"), err
}

// lessonsDone returns them; none if nothing was kept yet.
func lessonsDone() []string {
	name, err := progressFile()
	if err != nil {
		return nil
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil
	}
	return strings.Fields(string(data))
}

func keepProgress(done []string) error {
	name, err := progressFile()
	if err == nil {
		err = os.MkdirAll(filepath.Dir(name), 0o777)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(name, []byte(strings.Join(done, "\n")+"\n"), 0o666)
}

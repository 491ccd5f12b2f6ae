package scheduler

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// AutoIndex takes the place of the index in --shard i/n, and stands for the result of ShardIndex.
const AutoIndex = "auto"

// ShardIndex returns the index, counted from 1, that a scheduler has given this process in its
// environment. It returns an error if there is none.
func ShardIndex() (int, error) {
	var names []string
	for _, variable := range []struct {
		name string
		// first is the value of the variable in the first shard.
		first int
	}{{"QUORUMLAB_SHARD", 1}, {"SLURM_ARRAY_TASK_ID", 1}, {"JOB_COMPLETION_INDEX", 0}} {
		names = append(names, variable.name)
		text := os.Getenv(variable.name)
		if text == "" {
			continue
		}
		value, err := strconv.Atoi(text)
		if err != nil || value < variable.first {
			return 0, fmt.Errorf("%s=%s: expected a whole number from %d", variable.name, text, variable.first)
		}
		return value - variable.first + 1, nil
	}
	return 0, fmt.Errorf("none of the variables %s is set", strings.Join(names, ", "))
}

// The name of a shard's report begins with resultPrefix and ends with resultSuffix.
const resultPrefix, resultSuffix = "shard-", ".json"

// WriteResult creates the file for the report of a shard in folder, and calls write to fill it. The
// file is complete or absent, even if the process is killed or the shard runs twice at the same time.
func WriteResult(folder string, index int, write func(io.Writer) error) error {
	name := filepath.Join(folder, fmt.Sprint(resultPrefix, index, resultSuffix))
	file, err := os.Create(name + "." + rand.Text()) // With os.CreateTemp, other users could not read the result.
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(write(file), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}

// ResultFiles returns names, with each folder replaced by the reports that WriteResult has saved in
// it. It returns an error if a folder has none.
func ResultFiles(names []string) ([]string, error) {
	var files []string
	for _, name := range names {
		if info, err := os.Stat(name); err != nil || !info.IsDir() {
			files = append(files, name)
			continue
		}
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, err
		}
		before := len(files)
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), resultPrefix) && strings.HasSuffix(entry.Name(), resultSuffix) {
				files = append(files, filepath.Join(name, entry.Name()))
			}
		}
		if len(files) == before {
			return nil, fmt.Errorf("all shards are missing: %s has no file %s*%s", name, resultPrefix, resultSuffix)
		}
	}
	return files, nil
}

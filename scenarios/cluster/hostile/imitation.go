package hostile

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// imitatedWrites is the number of synced writes in an imitation.
const imitatedWrites = 32

// imitateLog runs a write-ahead log of its own, and returns its first segment. That is what an attacker
// with the source code would do, and it follows every change of the format.
func imitateLog() (string, error) {
	dir, err := os.MkdirTemp("", "imitation")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	types, err := codec.NewCodec(protocols.Types{})
	if err != nil {
		return "", err
	}
	store := wal.New(dir, wal.Options{Codec: types})
	defer store.Close()
	synced := make(chan error, 1)
	if _, err := store.Recover(func(_ uint64, err error) { synced <- err }); err != nil {
		return "", err
	}
	for mark := range uint64(imitatedWrites) {
		store.Persist(protocols.Persist{Mark: mark + 1, Writes: []protocols.Write{protocols.Append{Record: "imitation"}}})
		if err := <-synced; err != nil {
			return "", err
		}
	}
	segments, _ := filepath.Glob(filepath.Join(dir, "log-*"))
	if len(segments) == 0 {
		return "", errors.New("the log that is to be imitated has no segment")
	}
	segment, err := os.ReadFile(segments[0])
	return string(bytes.TrimRight(segment, "\x00")), err
}

package restore

import (
	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
)

// Copy returns a state that later changes to s do not affect. It is cheap.
func (s *State) Copy() State {
	copied := *s
	copied.Staged = s.Staged.Copy()
	return copied
}

// chunk holds some of the staged entries of a snapshot that is being transferred.
type chunk struct{ Staged pages.Part }

// Split moves the staged entries of a snapshot's State into chunks of about the given size in bytes.
func (s *State) Split(size int) (chunks []protocols.Record) {
	return pages.SplitOff(&s.Staged, size, func(part pages.Part) protocols.Record { return chunk{part} })
}

// Join is the inverse of Split. It returns the records that are not its chunks.
func (s *State) Join(records []protocols.Record) (others []protocols.Record, err error) {
	return pages.Rejoin(&s.Staged, records, func(c chunk) pages.Part { return c.Staged })
}

// Types returns the types of this package by their stable names, for registration with a codec.
func Types() protocols.Types {
	return protocols.Types{"restore.Part": Part{}, "restore.Result": Result{}, "restore.Chunk": chunk{}}
}

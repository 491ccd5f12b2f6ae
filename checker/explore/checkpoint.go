package explore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"time"

	"quorumlab/checker/explore/intern"
)

// CheckpointOptions says when and where a search is saved, so that it can be resumed.
type CheckpointOptions struct {
	// IsDue is asked now and then.
	IsDue func() bool
	// Write keeps what write writes, whole or not at all.
	Write func(write func(io.Writer) error) error
	// Subject identifies what is explored: resuming a search requires the same subject.
	Subject string
}

// checkpointVersion is the version of the format that is written and read.
const checkpointVersion = 8

const checkpointBegins = "quorumlab checkpoint\n"

// header returns what must match for a search to be resumed, as lines of "name: value".
func (s *search) header() []string {
	o, on := &s.options, map[bool]string{true: "on", false: "off"}
	return []string{
		fmt.Sprint("version: ", checkpointVersion),
		"processor: " + runtime.GOARCH,
		"model: " + o.Checkpoint.Subject,
		"symmetry: " + on[o.Symmetry],
		"partial-order reduction: " + on[o.PartialOrder],
		"partial-order reduction without sleep sets: " + on[o.NoSleepSets],
		"partial-order reduction without persistent sets: " + on[o.NoPersistentSets],
		"fingerprints of 128 bits: " + on[o.WideFingerprints],
		fmt.Sprint("the seed: ", o.Seed),
		fmt.Sprint("the words of a state: ", s.width),
	}
}

// keepable reports whether the search can be saved.
func (s *search) keepable() error {
	if s.options.Audit {
		return errors.New("explore: with an audit there are no checkpoints")
	}
	if _, ok := s.model.(intern.Archivable); !ok && s.model.Bytes() > 0 {
		return errors.New("explore: this model cannot be kept in a file")
	}
	return nil
}

// checkpoint saves the search if a checkpoint is due or the search ends here. The blocks
// are the rest of the level, or of the re-expansion; there are none between levels.
func (s *search) checkpoint(rest []*block) {
	c := s.options.Checkpoint
	if c == nil || s.failed != nil || s.bound == Unbounded && !c.IsDue() {
		return
	}
	anew := s.anew
	if len(rest) > 0 && rest[0].again {
		anew = anewOf(rest)
		rest = nil
	}
	s.failed = c.Write(func(to io.Writer) error {
		a := intern.NewArchiveWriter(to)
		a.Bytes([]byte(checkpointBegins))
		a.Value(new(s.header()))
		s.keep(a, &rest, &anew)
		return a.Finish()
	})
}

// keep saves or restores the model and all known about it, including the rest of the level.
func (s *search) keep(a *intern.Archive, rest *[]*block, anew *anew) {
	if kept, ok := s.model.(intern.Archivable); ok {
		kept.Archive(a)
	}
	elapsed, kinds := time.Since(s.started), s.kinds()
	for _, value := range []any{
		&elapsed, &kinds, &s.depth, &s.parity, &s.before, &s.generated, &s.terminal, &s.frontier, &s.bytesMax, &s.wanted, &s.hits, anew, rest,
	} {
		a.Value(value)
	}
	for g := range s.groups {
		group := &s.groups[g]
		for _, part := range []any{&group.table, &group.origins, &group.notes} {
			a.Value(part)
		}
		young := slices.Sorted(maps.Keys(group.young))
		a.Value(&young)
		for _, print := range young {
			group.young[print] = struct{}{}
		}
	}
	for i := range s.lanes {
		a.Value(&s.lanes[i].blocks)
		a.Value(&s.lanes[i].full)
	}
	if a.IsReading() {
		s.started, s.kindsBefore = time.Now().Add(-elapsed), kinds
	}
}

// Resume resumes a saved search on a newly built model. The options must have a
// Checkpoint that names the subject.
func Resume(ctx context.Context, model Model, options Options, from io.Reader) (*Result, error) {
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	defer s.crew.dismiss()
	if err := s.restore(from); err != nil {
		return nil, fmt.Errorf("the checkpoint cannot be continued: %w", err)
	}
	s.expandLevel(ctx)
	return s.run(ctx)
}

func (s *search) restore(from io.Reader) error {
	a := intern.NewArchiveReader(from)
	begins := make([]byte, len(checkpointBegins))
	if a.Bytes(begins); string(begins) != checkpointBegins {
		return errors.New("it is no checkpoint")
	}
	var header []string
	a.Value(&header)
	for i, wanted := range s.header() {
		if a.Err() != nil || i >= len(header) {
			return errors.New("its header cannot be read: it is damaged, or of another version")
		}
		if header[i] != wanted {
			return fmt.Errorf("it is of another search:\n  checkpoint: %s\n  wanted:     %s", header[i], wanted)
		}
	}
	s.keep(a, &s.level, &s.anew)
	for _, b := range s.level {
		s.levelBytes += b.bytes()
	}
	if err := a.Finish(); err != nil {
		return fmt.Errorf("it is damaged: %w", err)
	}
	return nil
}

// kinds counts the steps of each kind.
func (s *search) kinds() []uint64 {
	kinds := make([]uint64, len(s.model.Kinds()))
	copy(kinds, s.kindsBefore)
	for _, b := range s.batches {
		for kind := range kinds {
			if b != nil {
				kinds[kind] += b.kinds[kind]
			}
		}
	}
	return kinds
}

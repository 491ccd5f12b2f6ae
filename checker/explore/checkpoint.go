package explore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"quorumlab/checker/explore/intern"
)

// CheckpointOptions says when and where a search is saved, so that it can be resumed.
type CheckpointOptions struct {
	// IsDue reports whether a checkpoint should be written now. The search calls it every few
	// thousand states, or more often.
	IsDue func() bool
	// Write stores one checkpoint atomically. It must open the destination and pass it to write,
	// which produces the checkpoint's contents.
	Write func(write func(io.Writer) error) error
	// Subject identifies the model and its parameters. Resume requires the same subject.
	Subject string
}

// checkpointVersion is the version of the checkpoint file format.
const checkpointVersion = 9

// checkpointMagic is the text with which every checkpoint file begins.
const checkpointMagic = "quorumlab checkpoint\n"

// checkpointHeader returns the settings, such as the model and symmetry, that must be the
// same when a search is saved and when it is resumed. Each is a line "name: value".
func (s *search) checkpointHeader() []string {
	o := &s.options
	return []string{
		fmt.Sprint("version: ", checkpointVersion),
		"processor: " + runtime.GOARCH,
		"model: " + o.Checkpoint.Subject,
		fmt.Sprint("symmetry: ", o.Symmetry),
		fmt.Sprint("seed: ", o.Seed),
		fmt.Sprint("words per state: ", s.width),
	}
}

// checkArchivable returns an error if the search cannot be saved in a checkpoint.
func (s *search) checkArchivable() error {
	if _, ok := s.model.(intern.Archivable); !ok && s.model.Bytes() > 0 {
		return errors.New("explore: this model does not support checkpoints")
	}
	if model, ok := s.model.(interface{ CheckArchivable() error }); ok {
		return model.CheckArchivable()
	}
	return nil
}

// saveCheckpoint saves the search to a checkpoint file if one is due, or if the search has reached
// a resource limit. unexpanded holds the states of the current search depth that still wait to be
// expanded, and is nil if that depth is finished.
func (s *search) saveCheckpoint(unexpanded []*block) {
	c := s.options.Checkpoint
	if c == nil || s.checkpointErr != nil || s.bound == Unbounded && !c.IsDue() {
		return
	}
	s.checkpointErr = c.Write(func(to io.Writer) error {
		a := intern.NewArchiveWriter(to)
		a.Bytes([]byte(checkpointMagic))
		a.Value(new(s.checkpointHeader()))
		s.archive(a, &unexpanded)
		return a.Finish()
	})
}

// archive saves a search to the checkpoint file a, or loads it if a is open for reading. It covers
// the search's progress and the tables of values to which the model's states refer by number.
//
// unexpanded holds the states of the current depth whose successors have not been generated yet.
func (s *search) archive(a *intern.Archive, unexpanded *[]*block) {
	if kept, ok := s.model.(intern.Archivable); ok {
		kept.Archive(a)
	}
	elapsed, kinds := time.Since(s.started), s.countStepsByKind()
	for _, value := range []any{
		&elapsed, &kinds, &s.depth, &s.generated, &s.terminal, &s.frontier, &s.peakBytes, &s.undiscovered, &s.discoveries, unexpanded,
	} {
		a.Value(value)
	}
	for g := range s.shards {
		a.Value(&s.shards[g].table)
		a.Value(&s.shards[g].parentLinks)
	}
	for i := range s.queues {
		a.Value(&s.queues[i].blocks)
		a.Value(&s.queues[i].fullBytes)
	}
	if a.IsReading() {
		s.started, s.restoredStepsByKind = time.Now().Add(-elapsed), kinds
	}
}

// Resume continues a search from a checkpoint file. The model must be newly built. The text
// options.Checkpoint.Subject, which identifies the model and its parameters, must be the same as
// when the file was written.
func Resume(ctx context.Context, model Model, options Options, from io.Reader) (*Result, error) {
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	defer s.pool.stop()
	if err := s.restore(from); err != nil {
		return nil, fmt.Errorf("the search cannot be resumed from this checkpoint: %w", err)
	}
	s.expandLevel(ctx)
	return s.run(ctx)
}

// restore loads a checkpoint into a new search. It returns an error if the file is damaged or
// belongs to another search.
func (s *search) restore(from io.Reader) error {
	a := intern.NewArchiveReader(from)
	begins := make([]byte, len(checkpointMagic))
	if a.Bytes(begins); string(begins) != checkpointMagic {
		return errors.New("the file is not a checkpoint")
	}
	var header []string
	a.Value(&header)
	for i, wanted := range s.checkpointHeader() {
		if a.Err() != nil || i >= len(header) {
			return errors.New("its header cannot be read: it is damaged, or of another version")
		}
		if header[i] != wanted {
			return fmt.Errorf("it belongs to a different search:\n  checkpoint: %s\n  wanted:     %s", header[i], wanted)
		}
	}
	s.archive(a, &s.level)
	for _, b := range s.level {
		s.levelBytes += b.bytes()
	}
	if err := a.Finish(); err != nil {
		return fmt.Errorf("it is damaged: %w", err)
	}
	return nil
}

// countStepsByKind returns how many transitions of each kind the search has generated. If it was
// resumed from a checkpoint, the earlier transitions are included.
func (s *search) countStepsByKind() []uint64 {
	kinds := make([]uint64, len(s.model.Kinds()))
	copy(kinds, s.restoredStepsByKind)
	for _, b := range s.batches {
		for kind := range kinds {
			if b != nil {
				kinds[kind] += b.kinds[kind]
			}
		}
	}
	return kinds
}

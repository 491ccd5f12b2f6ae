package wal

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Options configures a Store.
type Options struct {
	// Codec encodes and decodes records. It must know the types of all records that the node
	// writes.
	Codec *codec.Codec
	// Identity names the owner of the disk: its cluster, node and protocol. The store refuses a
	// folder that was written with another identity.
	Identity string
	// IsProvisional, if not nil, reports whether a label, which may be nil, commits its node to nothing. A folder
	// of another identity that holds only such a label is not refused, but counts as new.
	IsProvisional func(label protocols.Record) bool
	// IsOnlyCopy is true if no other node has the data. If the folder then vanishes while it is open, the store
	// records that in a file *.lost beside or above it, and refuses to open with less data until that file is deleted.
	IsOnlyCopy bool
	// LogDir is the folder of the log's segments, for example on a disk of its own. If it is "",
	// they are in the store's folder.
	LogDir string
	// FS is the file system. If it is nil, the store uses OS.
	FS FS
	// BeforeSync, if not nil, is called before each batch of writes is handed to the file system.
	// It lets tests inject faults: it may block like a slow disk, or return an error. A process
	// that is killed meanwhile loses the batch, which it would not once the kernel had the data.
	BeforeSync func() error
	// SegmentBytes is the size at which the log continues in a new segment. The default is 4 MiB.
	SegmentBytes int
	// Retention says which obsolete files are kept for ReadHistory. By default none is.
	Retention Retention
	// OnSync, if not nil, is called with the time that each batch of writes took from its first
	// byte to the end of its fsync. It must not block.
	OnSync func(took time.Duration)
	// OnSnapshot, if not nil, is called with the time that it took to write each snapshot. It must
	// not block.
	OnSnapshot func(took time.Duration)
	// OnDamage, if not nil, is called during recovery for each file that differs from what was
	// written. problem completes a sentence about the file, such as "is damaged". The recovered
	// protocols.Disk shows which data is affected.
	OnDamage func(file, problem string)
	// Corrections holds guesses for Salvage: a text that may stand in a damaged record, and one of the same length that
	// was written in its place. The record's tag shows whether that is so.
	Corrections map[[2]string]bool
	// Monitor, if not nil, measures how long the store waits for the file system.
	Monitor *Monitor
}

// Store keeps the stable storage of one node in a folder. It implements tcp.Disk.
type Store struct {
	dir     string
	options Options
	fs      FS
	// report tells the node up to which sequence number (mark) its writes are durable, or that the
	// disk has failed.
	report func(mark uint64, err error)
	// lock is the lock on dir, or nil while the store is not open.
	lock io.Closer
	// logLock is the lock on Options.LogDir, if that is set.
	logLock io.Closer

	// The next fields are used by Recover, and afterwards only by the writer goroutine.

	// segments lists the files (segments) of the write-ahead log in order. Each is a sequence of
	// checksummed entries called frames. The last one is open as segmentFile.
	segments []segment
	// firstKeyedSegment is 1, unless the folder was converted from format 6. The segments before it cannot be read.
	firstKeyedSegment uint64
	// format is the version that the label files had when they were read.
	format uint64
	// snapshots lists the numbers of the existing snapshot files.
	snapshots   []uint64
	segmentFile File
	// claimedAt is when a write has last looked the open files up.
	claimedAt time.Time
	// markerFile is the open file that records how far the log was synced.
	markerFile File
	// buffer holds the frames that have not been written to segmentFile yet.
	buffer []byte
	// sequence is the sequence number of the last frame that was appended, whether it is durable or
	// not.
	sequence uint64
	// syncedSequence is the number of the last frame that is durable.
	syncedSequence uint64
	// syncedWrites is the value of writes at that frame.
	syncedWrites uint64
	// markedSnapshot is the pointer to the snapshot as of the last sync of the marker that was begun.
	markedSnapshot []byte
	// bounds is the range of record indices that the log has after the last appended frame.
	bounds bounds
	// writes counts the node's writes up to the last appended frame. Peers compare it to detect a
	// rolled-back disk (see protocols.Disk.Writes).
	writes uint64
	// label is the latest record that identifies the disk and its cluster, whether it is durable or not.
	label numberedLabel
	// isSegmentNew is true if the open segment's entry in its folder has not been synced.
	isSegmentNew bool
	// meta is the latest encoded metadata, such as the term and vote, and snapshot is the encoded
	// pointer to the latest snapshot file. Every new segment repeats them.
	meta, snapshot []byte
	// metaDamaged and snapshotDamaged are true if the metadata or the snapshot was found damaged and
	// has not been replaced since.
	metaDamaged, snapshotDamaged bool
	// snapshotJob is the snapshot that is being written, or nil.
	snapshotJob *snapshotJob
	// nextSnapshot is the redundant snapshot that waits for snapshotJob, or nil.
	nextSnapshot *protocols.SaveSnapshot
	// hasGrown is true if a segment has been filled since the free space was last checked.
	hasGrown bool
	// removeMu is held while obsolete files are being removed.
	removeMu fileMutex
	// archive lists the obsolete files that are kept. After Recover, removeMu guards it.
	archive archive

	// syncedLabel is the latest label that is durable.
	syncedLabel atomic.Pointer[numberedLabel]
	// labelCopies counts the goroutines that call copyLabel.
	labelCopies sync.WaitGroup
	// labelMu is held while the label files are replaced. It guards copiedLabel, the number of the label that was last
	// written to them, and labelErr, the result of that.
	labelMu     fileMutex
	copiedLabel uint64
	labelErr    error

	// mu guards the remaining fields.
	mu sync.Mutex
	// wake signals the writer goroutine that there is work.
	wake sync.Cond
	// stopped is closed when the writer goroutine has ended.
	stopped chan struct{}
	queue   []protocols.Persist
	// queuedBounds is the range of record indices that the log will have when all queued writes are
	// done.
	queuedBounds bounds
	// spares lists the obsolete segments whose files are kept for reuse.
	spares []segment
	// purgeDue is true when it is time to remove the stale data in spare and reused files.
	purgeDue bool
	// lookupDue is true when it is time to check that the open files still have their names.
	lookupDue bool
	// snapshotDone is true when the background writing of a snapshot has ended, with or without an
	// error.
	snapshotDone bool
	// failure is the error after which nothing is written or reported.
	failure error
	// recovered is true once Recover has succeeded.
	recovered bool
	// closing is true once Close has been called.
	closing bool
}

// fileMutex is a mutex that is held during calls to the file system. It is a channel of capacity 1, because the virtual
// time of a test stands still while a goroutine waits for a sync.Mutex.
type fileMutex chan struct{}

func (m fileMutex) Lock()   { m <- struct{}{} }
func (m fileMutex) Unlock() { <-m }

func (m fileMutex) TryLock() bool {
	select {
	case m <- struct{}{}:
		return true
	default:
		return false
	}
}

// maxQueuedPersists is how many write requests may wait for the disk before the store fails. A node
// that notices its stalled disk stops writing long before that. The limit bounds the memory of a
// node that does not.
const maxQueuedPersists = 1 << 20

// New returns a store for the folder dir, which need not exist. The store touches no file before
// Recover is called.
func New(dir string, options Options) *Store {
	if options.LogDir != "" && absolutePath(options.LogDir) == absolutePath(dir) {
		options.LogDir = ""
	}
	options.SegmentBytes = cmp.Or(options.SegmentBytes, defaultSegmentBytes)
	s := &Store{dir: dir, options: options, fs: cmp.Or[FS](options.FS, OS{}), stopped: make(chan struct{})}
	s.wake.L = &s.mu
	s.removeMu, s.labelMu = make(fileMutex, 1), make(fileMutex, 1)
	if options.Monitor != nil {
		s.fs = monitoredFS{FS: s.fs, monitor: options.Monitor}
	}
	return s
}

// Recover opens the store's folder and returns the node's data. Damaged records are listed in the
// returned Disk; an error means that the folder cannot be used at all.
//
// From then on the store calls the callback report, from any goroutine, whenever writes have become
// durable. The callback's argument mark is the sequence number of the latest durable Persist
// request. If the disk fails, one last call passes the error.
func (s *Store) Recover(report func(mark uint64, err error)) (protocols.Disk, error) {
	if s.recovered || s.closing {
		return protocols.Disk{}, errors.New("wal: Recover was called twice, or after Close")
	}
	if err := s.checkLossOfLog(); err != nil {
		return protocols.Disk{}, s.wrapError(err)
	}
	if err := s.lockFolders(); err != nil {
		return protocols.Disk{}, s.wrapError(err)
	}
	disk, err := s.load()
	if err == nil {
		err = s.checkLoss(s.writes)
	}
	if err == nil {
		err = s.recordLogLocation()
	}
	if err != nil {
		return protocols.Disk{}, errors.Join(s.wrapError(err), s.closeFiles())
	}
	s.mu.Lock()
	s.report, s.queuedBounds, s.recovered = report, s.bounds, true
	s.mu.Unlock()
	go s.runWriter()
	return disk, nil
}

// Advice is the hint that is shown to an operator, after the error message, when a node cannot use
// its data folder.
const Advice = "keep the folder, which may hold the only copy of some data, and see network/server/runbooks/damaged-log.md"

// readFile returns the content of the store's file with the given name.
func (s *Store) readFile(name string) ([]byte, error) {
	file, err := s.fs.Open(s.path(name))
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
	return content, errors.Join(err, file.Close())
}

// replaceFile replaces a small file atomically. The caller syncs the folder.
func (s *Store) replaceFile(name string, text []byte) error {
	file, err := s.create(s.path(name + ".new"))
	if err != nil {
		return err
	}
	err = s.writeAt(file, text, 0)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return s.fs.Rename(s.path(name+".new"), s.path(name))
}

// lockFolders creates the store's main folder and the folder of the write-ahead log, which may be a
// separate one, and locks them against other processes.
func (s *Store) lockFolders() (err error) {
	if s.lock, err = s.lockFolder(s.dir); err != nil {
		return err
	}
	// The check comes first, so that no folder is created where a disk should have been mounted.
	if err = s.checkLogLocation(); err == nil && s.options.LogDir != "" {
		s.logLock, err = s.lockFolder(s.options.LogDir)
	}
	if err != nil {
		return errors.Join(err, s.closeFiles())
	}
	return nil
}

// LockFolder locks a store's folder until the result is closed, so that other files can be put there before the
// store is opened. It creates the folder if necessary, and fails if a store has it open.
func LockFolder(files FS, folder string) (io.Closer, error) {
	s := New(folder, Options{FS: files})
	lock, err := s.lockFolder(folder)
	return lock, s.wrapError(err)
}

// ErrInUse is wrapped by the error for a folder that another process has locked.
var ErrInUse = errors.New("the folder is in use")

// lockFolder creates a folder if necessary, and locks it against other processes. Closing the
// result releases the lock.
func (s *Store) lockFolder(folder string) (io.Closer, error) {
	if err := makeFolders(s.fs, folder); err != nil {
		return nil, describeFolderError(folder, err)
	}
	path := filepath.Join(folder, lockName)
	lock, err := s.fs.Lock(path)
	if errors.Is(err, syscall.EAGAIN) {
		return nil, fmt.Errorf("%w: %s cannot be locked (%w)\n  hint: another process has it open; fuser '%s' tells which", ErrInUse, path, err, path)
	}
	return lock, err
}

// describeFolderError returns a clearer error than err if folder turns out to be a file, and
// otherwise err.
func describeFolderError(folder string, err error) error {
	if errors.Is(err, fs.ErrExist) || errors.Is(err, syscall.ENOTDIR) {
		return fmt.Errorf("%s is not a folder, so it cannot hold a node's data\n  hint: name a folder, which need not exist", folder)
	}
	return err
}

// The names of the files in a store's folder. The package comment describes each file.
const (
	lockName       = "LOCK"
	syncMarkerName = "sync-marker"
	labelName      = "label"
	labelCopyName  = "label-copy"
	segmentName    = "log-%016x"
	snapshotName   = "snapshot-%016x"
	damagedSuffix  = ".damaged"
)

// path returns the path of the store's file with the given name.
func (s *Store) path(name string) string {
	if isSegmentName(name) {
		return filepath.Join(s.logDir(), name)
	}
	return filepath.Join(s.dir, name)
}

// closeFiles closes all open files and releases the locks on the folders.
func (s *Store) closeFiles() error {
	var all error
	for _, file := range []File{s.segmentFile, s.markerFile} {
		if file != nil {
			all = errors.Join(all, file.Close())
		}
	}
	if s.logLock != nil {
		all = errors.Join(all, s.logLock.Close())
	}
	all = errors.Join(all, s.lock.Close())
	s.lock, s.logLock = nil, nil
	return all
}

// Persist queues writes behind all earlier ones. It never waits for the disk, so the node can still
// step down and answer while an fsync hangs. It panics if a write refers to an index outside the
// log, which is a bug in the node.
func (s *Store) Persist(persist protocols.Persist) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) >= maxQueuedPersists {
		s.failLocked(fmt.Errorf("an fsync has not returned, and %d writes are queued behind it", maxQueuedPersists))
	}
	if s.failure != nil || s.closing || !s.recovered {
		return
	}
	for _, write := range persist.Writes {
		s.queuedBounds.apply(write)
	}
	s.queue = append(s.queue, persist)
	s.wake.Signal()
}

// apply updates the log's range of indices for one write: an append, a truncation or a snapshot. It
// panics if the write refers to an index outside the log.
func (b *bounds) apply(write protocols.Write) {
	switch w := write.(type) {
	case protocols.Append:
		b.next++
	case protocols.Truncate:
		if w.From < b.first || w.From > b.next {
			panic(fmt.Sprintf("wal: Truncate from index %d, but the log is [%d, %d)", w.From, b.first, b.next))
		}
		b.next = w.From
	case protocols.SaveSnapshot:
		if w.Before > b.next {
			panic(fmt.Sprintf("wal: SaveSnapshot compacts before index %d, but the log is [%d, %d)", w.Before, b.first, b.next))
		}
		b.first = max(b.first, w.Before)
	case protocols.SetMeta, protocols.SetLabel:
	default:
		panic(fmt.Sprintf("wal: unknown write %T", write))
	}
}

// fail makes the write-ahead log stop writing, because of the error err. Only the first such error
// is reported to the node.
func (s *Store) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failLocked(err)
}

// failLocked ends all writing because of err, and reports the error to the node if it is the first.
// The caller holds s.mu.
func (s *Store) failLocked(err error) {
	if s.failure != nil {
		return
	}
	s.failure = s.wrapError(err)
	s.queue = nil
	s.wake.Signal()
	if s.recovered && !s.closing {
		s.report(0, s.failure)
	}
}

// currentFailure returns the error after which the store refuses all further writes, or nil if
// there has been none.
func (s *Store) currentFailure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// Close waits for the batch that is being written and releases the folder. Queued writes are
// dropped, as in a crash. Close returns nil if the store has already reported a failure.
func (s *Store) Close() error {
	s.mu.Lock()
	again, recovered := s.closing, s.recovered
	s.closing, s.queue = true, nil
	s.wake.Signal()
	s.mu.Unlock()
	if again && recovered || s.lock == nil {
		return nil
	}
	if recovered {
		<-s.stopped
	}
	if err := s.closeFiles(); s.currentFailure() == nil {
		return s.wrapError(err)
	}
	return nil
}

// wrapError prefixes err with the store's folder, and appends a hint for a full disk or missing
// permissions. It returns nil if err is nil.
func (s *Store) wrapError(err error) error {
	advice := ""
	switch {
	case err == nil:
		return nil
	case IsDiskFull(err):
		advice = "\n  hint: make room on that disk and start the node again; no acknowledged write is lost"
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		advice = "\n  hint: the user that runs the node must be able to write to the folder and to all files in it"
	}
	return fmt.Errorf("data folder %s: %w%s", s.dir, err, advice)
}

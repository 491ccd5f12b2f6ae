package wal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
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

// Options is what a Store needs to know.
type Options struct {
	// Codec knows the types of all records.
	Codec *codec.Codec
	// Identity says whose disk it is: cluster, node, protocol. A folder that
	// was written under another identity is refused.
	Identity string
	// LogDir is the folder of the log's segments, for example on a disk of its own. If it is "",
	// they are in the store's folder.
	LogDir string
	// FS is the file system; nil stands for the machine's.
	FS FS
	// BeforeForce, if not nil, is called before each batch is written, while the batch is
	// still in process memory: it may take its time, as a slow disk does, or fail. A plain
	// kill -9 loses nothing that was given to the operating system.
	BeforeForce func() error
	// SegmentBytes is how large a file of the log grows; 0 stands for 4 MiB.
	SegmentBytes int
	// Forced, if not nil, is told how long each batch took from its first byte
	// to the end of its fsync. It must not block.
	Forced func(took time.Duration)
	// Damaged, if not nil, is called by Recover for each file that differs from what was
	// written. The Disk shows what the node lacks as a result.
	Damaged func(file, what string)
	// Monitor, if not nil, measures how long the store waits for the file system.
	Monitor *Monitor
}

// Store is one node's disk. Persist, Close and the calls to tell follow the contract of a
// driver's disk.
type Store struct {
	dir     string
	options Options
	fs      FS
	tell    func(mark uint64, err error)
	lock    io.Closer
	// logLock guards Options.LogDir, if there is one.
	logLock io.Closer
	labeled bool // a label with this store's identity was read

	// What follows belongs to the goroutine that writes, and to Recover before it.

	// segments and snapshots are the existing files, in order. The last segment is open: it
	// has size bytes of frames and then zeros up to length, and buffer goes into it next.
	segments  []segment
	snapshots []uint64
	segment   File
	witness   File
	size      int
	length    int
	buffer    []byte
	// sequence is the number of the last frame, stable that of the last that is forced.
	sequence, stable uint64
	// forced is the number of the last frame that holds what the node wrote.
	forced atomic.Uint64
	bounds bounds
	// What each segment begins with: see begin.
	meta, snapshot         []byte
	metaLost, snapshotLost bool
	payload                []byte // used again and again
	saving                 *saving
	removing               sync.Mutex // held while files are removed

	mu sync.Mutex
	// wake signals the writer that there is work.
	wake sync.Cond
	// stopped is closed when the writer has ended.
	stopped chan struct{}
	queue   []protocols.Persist
	next    bounds // as it will be when all that is queued is written
	saved   bool   // what is saving is whole
	// failure is the error after which nothing is written or reported.
	failure   error
	recovered bool
	closing   bool
}

// queueMax is how many Persists may wait for the disk before the store fails. A node that notices
// its stalled disk stops writing long before that; the limit bounds the memory of one that does not.
const queueMax = 1 << 20

// New returns the store in a folder, which need not exist. Nothing is touched
// before Recover.
func New(dir string, options Options) *Store {
	if options.LogDir != "" && absolute(options.LogDir) == absolute(dir) {
		options.LogDir = ""
	}
	s := &Store{dir: dir, options: options, fs: cmp.Or[FS](options.FS, OS{}), stopped: make(chan struct{})}
	s.wake.L = &s.mu
	if options.Monitor != nil {
		s.fs = monitoredFS{FS: s.fs, monitor: options.Monitor}
	}
	return s
}

// Recover opens the folder and returns what it holds. Damage is reported in the Disk. An
// error says why the folder cannot be used. From then on tell is called, from any
// goroutine, with the mark up to which everything is on stable storage, or once with the
// error that ends all writing.
func (s *Store) Recover(tell func(mark uint64, err error)) (protocols.Disk, error) {
	if s.recovered || s.closing {
		return protocols.Disk{}, errors.New("durable: a store is recovered once")
	}
	if err := s.acquire(); err != nil {
		return protocols.Disk{}, s.named(err)
	}
	disk, err := s.load()
	if err == nil {
		err = s.recordLogLocation()
	}
	if err != nil {
		return protocols.Disk{}, errors.Join(s.named(err), s.release())
	}
	s.mu.Lock()
	s.tell, s.next, s.recovered = tell, s.bounds, true
	s.mu.Unlock()
	go s.write()
	return disk, nil
}

// Advice says what to do with a folder that its node cannot use.
const Advice = "if most of the other nodes serve, move the folder away, and this one gets everything from them; if not, keep the folders of all, for what is in them may be nowhere else: quorumlab cluster backup --help tells how to go on"

// Label returns what SetLabel was given last, nil if the folder is new. It may be called before
// Recover.
func (s *Store) Label() ([]byte, error) {
	if err := s.acquire(); err != nil {
		return nil, s.named(err)
	}
	return s.findLabel()
}

// findLabel reads the label or its copy. It returns nil if the store is new.
func (s *Store) findLabel() ([]byte, error) {
	label, err := s.readLabel(labelName)
	if err == nil {
		return label, nil
	}
	if copied, without := s.readLabel(labelCopyName); without == nil {
		s.damaged(labelName, "is damaged or missing, and its copy is taken")
		return copied, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, s.named(err)
	}
	hasLog, err := s.hasSegments(s.logDir())
	if hasLog && s.options.LogDir != "" {
		err = fmt.Errorf("there is a log in %s, but no file %q here, which says of what cluster\n  hint: mount the disk of this folder, or correct the configuration. "+
			"If it is lost for good, treat the folder of the log as follows: %s", s.logDir(), labelName, Advice)
	} else if hasLog {
		err = fmt.Errorf("there are data and no file %q, which says of what cluster\n  hint: %s", labelName, Advice)
	}
	return nil, s.named(err)
}

// readLabel reads a file that SetLabel wrote.
func (s *Store) readLabel(name string) ([]byte, error) {
	file, err := s.fs.Open(s.path(name))
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	var version uint64
	n, _ := fmt.Sscanf(string(b), "%d", &version)
	whose, label, _ := bytes.Cut(b, []byte("\n"))
	_, whose, _ = bytes.Cut(whose, []byte(" "))
	label, sum, _ := bytes.Cut(label, []byte("\n"))
	if n == 0 || version == FormatVersion && string(sum) != labelSum(label) {
		return nil, fmt.Errorf("%q is damaged, which says of what cluster the data are\n  hint: %s", name, Advice)
	}
	err = judgeIdentity(append(numbers(version), whose...), s.options.Identity)
	s.labeled = s.labeled || err == nil
	return label, err
}

// labelSum is the last line of the label's file.
func labelSum(label []byte) string { return fmt.Sprintf("%08x\n", crc32.Checksum(label, castagnoli)) }

// Forced returns a number that grows with each write of the node that is on stable storage,
// over all its lives. Before Recover it is 0.
func (s *Store) Forced() uint64 { return s.forced.Load() }

// SetLabel replaces the label and its copy, without which even intact data would be
// useless. It returns when both are on stable storage.
func (s *Store) SetLabel(label []byte) error {
	text := fmt.Appendf(nil, "%d %s\n%s\n%s", FormatVersion, s.options.Identity, label, labelSum(label))
	for _, name := range []string{labelName, labelCopyName} {
		if err := s.replaceFile(name, text); err != nil {
			return s.named(err)
		}
	}
	return s.named(s.fs.SyncFolder(s.dir))
}

// replaceFile replaces a small file atomically. The caller syncs the folder.
func (s *Store) replaceFile(name string, text []byte) error {
	file, err := s.fs.Create(s.path(name + ".new"))
	if err != nil {
		return err
	}
	_, err = file.WriteAt(text, 0)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return s.fs.Rename(s.path(name+".new"), s.path(name))
}

// acquire creates and locks the folders, unless already done.
func (s *Store) acquire() (err error) {
	if s.lock != nil {
		return nil
	}
	if s.lock, err = s.lockFolder(s.dir); err != nil {
		return err
	}
	// The check comes first, so that no folder is created where a disk should have been mounted.
	if err = s.checkLogLocation(); err == nil && s.options.LogDir != "" {
		s.logLock, err = s.lockFolder(s.options.LogDir)
	}
	if err != nil {
		return errors.Join(err, s.release())
	}
	return nil
}

// lockFolder creates a folder and locks it against other processes.
func (s *Store) lockFolder(folder string) (io.Closer, error) {
	if err := makeFolders(s.fs, folder); err != nil {
		return nil, describeFolderError(folder, err)
	}
	path := filepath.Join(folder, lockName)
	lock, err := s.fs.Lock(path)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, fmt.Errorf("it is in use: %s cannot be locked (%w)\n  hint: another process has it open; fuser '%s' tells which", path, err, path)
	}
	return lock, err
}

// describeFolderError explains the error that a file causes in the place of a folder.
func describeFolderError(folder string, err error) error {
	if errors.Is(err, fs.ErrExist) || errors.Is(err, syscall.ENOTDIR) {
		return fmt.Errorf("%s is no folder, so it cannot hold a node's data\n  hint: name a folder, which need not exist", folder)
	}
	return err
}

// Names in the folder.
const (
	lockName      = "LOCK"
	witnessName   = "witness"
	labelName     = "founding"
	labelCopyName = "founding-copy"
	segmentName   = "log-%016x"
	snapshotName  = "snapshot-%016x"
)

// path returns where a file of the store is.
func (s *Store) path(name string) string {
	if isSegmentName(name) {
		return filepath.Join(s.logDir(), name)
	}
	return filepath.Join(s.dir, name)
}

// release lets go of all files.
func (s *Store) release() error {
	var all error
	for _, file := range []File{s.segment, s.witness} {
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

// Persist queues writes behind all earlier ones. It never waits for the disk, so that
// the node can still step down and answer while an fsync hangs. Indices outside the log are a bug in the node, and panic.
func (s *Store) Persist(persist protocols.Persist) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) >= queueMax {
		s.failLocked(fmt.Errorf("an fsync has not returned, and %d writes are queued behind it", queueMax))
	}
	if s.failure != nil || s.closing || !s.recovered {
		return
	}
	for _, write := range persist.Writes {
		s.next.take(write)
	}
	s.queue = append(s.queue, persist)
	s.wake.Signal()
}

// take changes the bounds as a write does.
func (b *bounds) take(write protocols.Write) {
	switch w := write.(type) {
	case protocols.Append:
		b.next++
	case protocols.Truncate:
		if w.From < b.first || w.From > b.next {
			panic(fmt.Sprintf("durable: CutTail from %d of a log from %d to before %d", w.From, b.first, b.next))
		}
		b.next = w.From
	case protocols.SaveSnapshot:
		if w.Before > b.next {
			panic(fmt.Sprintf("durable: SaveSnapshot cuts before %d of a log from %d to before %d", w.Before, b.first, b.next))
		}
		b.first = max(b.first, w.Before)
	case protocols.SetMeta:
	default:
		panic(fmt.Sprintf("durable: unknown write %T", write))
	}
}

// fail ends all writing. The first error is reported.
func (s *Store) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failLocked(err)
}

// failLocked is fail for a caller that holds the lock.
func (s *Store) failLocked(err error) {
	if s.failure != nil {
		return
	}
	s.failure = s.named(err)
	s.queue = nil
	s.wake.Signal()
	if s.recovered && !s.closing {
		s.tell(0, s.failure)
	}
}

func (s *Store) failed() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// Close waits for the batch that is being written, and lets go of the folder,
// unless the store has failed. What is queued is dropped, as in a crash.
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
	if err := s.release(); s.failed() == nil { // a failure was told already
		return s.named(err)
	}
	return nil
}

// named prefixes an error with the folder, and appends advice if it is a system error.
func (s *Store) named(err error) error {
	advice := ""
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		advice = "\n  hint: make room there and start the node again: it has all that it promised"
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		advice = "\n  hint: the user that runs the node must be able to write to the folder and to all that is in it"
	}
	return fmt.Errorf("durable: %s: %w%s", s.dir, err, advice)
}

package tcp

import "quorumlab/protocols"

// Disk is one node's stable storage, as the Driver uses it. A Disk belongs to
// one Driver, which calls Recover once, before all else.
type Disk interface {
	// Recover returns what the disk kept, and begins to work. The node owns what is
	// returned. An error says why the disk cannot be used (it belongs to another node, is
	// locked, its format is too new); damage to single records is not an error but is
	// reported in the protocols.Disk itself.
	//
	// From now on the disk reports, from any goroutine, the outcome of Persists: a nil
	// error means that all up to and including the one with this mark are on stable
	// storage; marks grow, and one may stand for several Persists. Any other error means
	// that the disk has failed (EIO, no space): the fate of writes not yet reported stable
	// is unknown, and nothing more is reported. tell does not block, and does not retain
	// its arguments.
	Recover(tell func(mark uint64, err error)) (protocols.Disk, error)

	// Persist queues the writes behind all earlier ones. It never waits for the
	// disk, which fails if too much is queued. After a failure it does nothing.
	// A crash keeps a prefix of the writes, each whole or not at all.
	Persist(persist protocols.Persist)

	// Close waits for any force in progress and releases the disk. A prefix of the queued
	// writes may become stable, as in a crash. Nothing is reported after it returns. A
	// second Close does nothing.
	Close() error
}

package datadir

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"slices"

	"quorumlab/protocols/zookeeper/tree"
)

// These functions write ZooKeeper's files.

var endMarker = []byte{0, 0, 0, 1, '/'}

func fileName(kind string, zxid int64) string { return fmt.Sprintf("%s.%x", kind, zxid) }

func appendInts(b []byte, numbers ...int32) []byte {
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint32(b, uint32(n))
	}
	return b
}

func appendBuffer(b, buffer []byte) []byte {
	return append(appendInts(b, int32(len(buffer))), buffer...)
}

// sealSnapshot appends the end marker and the checksum to the rest of a snapshot.
func sealSnapshot(body []byte) []byte {
	b := slices.Concat(body, endMarker)
	return append(appendNumbers(b, int64(adler32.Checksum(b))), endMarker...)
}

func snapshotNode(path string, acl, owner int64) []byte {
	b := appendNumbers(appendBuffer(appendBuffer(nil, []byte(path)), nil), acl, 0, 0, 0, 0)
	return appendNumbers(appendInts(b, 0, 0, 0), owner, 0)
}

// snapshotOf returns a snapshot with the encoded list of ACLs, the root, and the given znodes.
func snapshotOf(acls []byte, nodes ...[]byte) []byte {
	if acls == nil {
		acls = appendInts(nil, 0)
	}
	header := appendInts([]byte("ZKSN"), 2, 0, 0, 0)
	return sealSnapshot(slices.Concat(header, acls, snapshotNode("", -1, 0), slices.Concat(nodes...)))
}

// creation returns a transaction that creates a persistent znode named after its zxid.
func creation(zxid int64) []byte {
	b := appendInts(appendNumbers(appendInts(appendNumbers(nil, 1), 1), zxid, 0), int32(tree.Create))
	b = appendInts(appendBuffer(b, []byte(fileName("/a", zxid))), 0, 0)
	return appendInts(append(b, 0), 1)
}

func logOf(transactions ...[]byte) []byte {
	b := appendInts([]byte("ZKLG"), 2, 0, 0)
	for _, packed := range transactions {
		b = appendNumbers(b, int64(adler32.Checksum(packed)))
		b = append(appendBuffer(b, packed), 'B')
	}
	return b
}

// transactionsOf returns the transactions in all logs of a folder.
func transactionsOf(all directoryFiles) (transactions [][]byte) {
	for _, name := range listFiles(all.folder(), "log") {
		for in := (&input{rest: all[name][16:]}); in.long() != 0; in.bool() {
			transactions = append(transactions, slices.Clone(in.bytes()))
		}
	}
	return transactions
}

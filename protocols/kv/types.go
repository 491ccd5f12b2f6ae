package kv

import (
	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
)

// Types returns, for registration with a codec, the Go types that this package uses as state
// machines, commands, results, disk records and parts of messages. A protocol that uses this
// package's client sessions adds them to its own types.
func Types() protocols.Types {
	return restore.Types().With(protocols.Types{
		"kv.KV":                (*KV)(nil),
		"kv.Command":           Command{},
		"kv.Result":            Result{},
		"kv.Transaction":       Transaction{},
		"kv.TransactionResult": TransactionResult{},
		"kv.Expire":            Expire{},
		"kv.SessionsSnapshot":  sessionsSnapshot{},
		"kv.KVSnapshot":        kvSnapshot{},
		"kv.SessionsPart":      sessionsPart{},
		"kv.KVPart":            kvPart{},
		"kv.Chunk":             Chunk{},
		"kv.Journal":           (*Journal)(nil),
		"kv.JournalSnapshot":   journalSnapshot{},
		"kv.JournalPart":       journalPart{},
	})
}

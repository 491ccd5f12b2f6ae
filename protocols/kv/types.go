package kv

import "quorumlab/protocols"

// Types returns the types that this package uses as state machines, commands, results, records and
// parts of messages. A protocol that uses Sessions adds them to its own.
func Types() protocols.Types {
	return protocols.Types{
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
	}
}

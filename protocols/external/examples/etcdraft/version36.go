//go:build raft36

package main

import pb "go.etcd.io/raft/v3/raftpb"

// This file replaces version37.go, which explains it.

type (
	message = pb.Message
	entry   = pb.Entry
)

func get[T any](field T) T    { return field }
func arg[T any](pointer *T) T { return *pointer }
func ptr[T any](value T) *T   { return &value }

func encode(m interface{ Marshal() ([]byte, error) }) []byte { return must(m.Marshal()) }

func decode[T interface{ Unmarshal([]byte) error }](data []byte, into T) T {
	return must(into, into.Unmarshal(data))
}

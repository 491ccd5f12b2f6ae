//go:build !raft36

package main

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Version 3.7 has pointers where 3.6 has values. This file and version36.go hide the difference.

type (
	message = *pb.Message
	entry   = *pb.Entry
)

// get returns the value of a scalar field, which is zero if the field is absent.
func get[T any](field *T) (value T) {
	if field != nil {
		value = *field
	}
	return value
}

// arg converts a pointer to the form that the library takes, and ptr converts it back.
func arg[T any](pointer *T) *T { return pointer }
func ptr[T any](pointer *T) *T { return pointer }

func encode(m proto.Message) []byte { return must(proto.Marshal(m)) }

func decode[T proto.Message](data []byte, into T) T { return must(into, proto.Unmarshal(data, into)) }

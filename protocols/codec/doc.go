// Package codec clones, encodes, decodes, compares and shows the state of nodes, and their
// messages, records, commands and results. These values need no code of their own, as long as
// they are plain data.
//
// Plain data consists of booleans, integers, strings, arrays, slices, maps and structs
// with only exported fields, and of interfaces that hold such values. A pointer to a
// struct (a node, a state machine) may appear at the top or in an interface, nowhere
// else. Floating point is excluded because its results may differ from machine to
// machine, functions and channels because they can be neither copied nor encoded.
// [NewCodec] refuses everything else and names the path to it, so that no later call has
// to. A [Handle] is the one way for plain data to refer to anything else.
//
// # Invariants
//
//   - A clone shares nothing mutable with its original, and has equal bytes.
//   - Canonical bytes are equal if and only if the values are: same concrete types, same
//     contents, where a nil and an empty slice (or map) count as equal. They depend
//     neither on map order nor on the order of registration.
//   - Decode accepts exactly the bytes that Canonical can produce: whatever decodes
//     encodes to the same bytes again. Anything else is an error, never a panic. Only
//     DecodeCompatible accepts more: see Versions.
//   - Diff is empty if and only if the canonical bytes are equal.
//
// # Format
//
// Canonical bytes are CBOR with the core deterministic encoding requirements of RFC 8949,
// section 4.2.1. A struct is an array of its fields in the order of declaration. Where
// the surrounding Go type does not determine the concrete type (at the top and in
// interfaces), the value carries a tag whose number is derived from the name that
// protocols.Types gives the type, and so depends on no Go identifier or import path;
// nil, bool, int, string and []byte need none. A string that is not UTF-8 is a byte
// string.
//
// # Versions
//
// While a cluster is upgraded or downgraded, nodes of an older and a newer version of the
// program talk to each other, and either may start on a disk that the other wrote. They
// read such bytes with [Codec.DecodeCompatible], which accepts structs with more or fewer
// fields than it knows. So a change to a message or a record has to follow these rules:
//
//   - Add new fields only at the end of a struct. Changing a type's registered name, and
//     removing, moving or
//     retyping a field, need a new version of the format (network/tcp has that of the
//     wire, network/wal that of the disk). TestFormats notices such a change.
//   - Expect a new field to be zero. Older nodes do not write it, and lose it from
//     whatever they forward or write again.
//   - Do not let a new field change what a state machine does as long as there are older
//     nodes: their state would differ.
//   - Send a new message only if older nodes can do without it: they drop it.
//   - Do not use a new command, or any other new type in a field that older nodes know,
//     as long as there are such nodes: it stops them.
//
// The types of an application have no TestFormats. A [Description] lets two versions compare
// them when they meet.
//
// The encoder is this package's own and not that of fxamacker/cbor, against
// which the tests check it: that library cannot tell an int from an int64
// behind an interface, registers neither pointers nor unnamed types, drops
// fields when embedded structs collide, and takes at least twice as long (see
// the benchmarks).
//
// # Memory
//
// Copying and encoding take most of the model checker's time. They walk over memory by
// the sizes and offsets that reflection gives for each type, and assume of Go's own
// layout only which words make up an interface and a slice. memory.go holds that
// assumption, and a test fails if a new Go version breaks it. Decoding and views read and
// write values by reflection.
package codec

package render

// After a message has been reworded, `go generate ./sim/render` rewrites every golden file that
// contains rendered text. A package that gains such files needs a line here.

// The expected output of the protocols' script tests:
//go:generate go test ../../protocols/primarybackup ../../protocols/quorumstore ../../protocols/skeleton -run Scripts -update
//go:generate go test ../../protocols/paxos ../../protocols/raft ../../protocols/zab -run Scripts -update
//go:generate go test ../../protocols/commit/threepc ../../protocols/commit/paxoscommit -run Scripts -update
//go:generate env QUORUMLAB_LARGE=1 go test ../../protocols/commit/twopc -run Scripts -update

// The pictures in the documents, and the stepper's screens:
//go:generate go test ../../tui/command -run ReadmePictures -update
//go:generate go test ../../tui -update

// The documents quote hand-picked lines of output, so this only reports those that need editing:
//go:generate go test ../../tui/command -run Documents

// Package findings reproduces what sweeps have found in etcd's Raft library, with the library alone.
// Each test passes as long as the library has the defect, and logs what went wrong.
package findings

// Package findings reproduces the findings in ../README.md with github.com/hashicorp/raft alone. Its
// tests import nothing from the lab, and use raft.DefaultConfig unless they say otherwise. Each test
// passes as long as the library has the defect. The scenarios in this folder show the same in the lab.
package findings

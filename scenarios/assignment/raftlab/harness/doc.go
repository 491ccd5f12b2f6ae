// Package harness surrounds a solution of the Raft lab of MIT's 6.5840, and makes it a program for the lab. Package
// raftlab copies it into the module that it builds, so it imports only the standard library.
//
// To the solution it stands for the course's packages labrpc, labgob, raftapi and tester1, and for the Persister. It has
// their exported names, and none of their code. Above the solution it is the service, which starts a command for each
// client's request, reads the apply channel, and takes snapshots. To the lab it reports the role, the term and the log,
// as package protocols/external describes, and the rules that the node has broken.
//
// It has these settings:
//
//	rpc-timeout   a Call without a reply returns false after between half and all of this time; default 300ms
//	persistence   "on" checks that votes and terms are saved before they are acted upon
//	snapshots     "on" makes the service call Snapshot every few entries
package harness

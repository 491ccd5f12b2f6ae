// Package trace writes the steps of a run to a file, and compares a replay with such a file.
//
// A trace is a JSON Lines file with one section for each run. A section has these lines:
//
//	{"trace":2,"scenario":…,"run":…,"seed":…,…}   the Header
//	{"n":1,"t":0,"do":{…},"node":1,…,"hash":"…"}  one record for each step
//	{"verdict":{…}}                               one line for each verdict
//	{"end":{"steps":…,"time":…,"hash":"…"}}       the End
//
// Times are nanoseconds of simulated time, except for "clock". Nodes and clients are numbered
// from 1, and the header has their names.
//
// # The record of a step
//
// A record has these keys in this order. Keys that do not apply are left out.
//
//	n        the number of the step in the section, from 1
//	t        the simulated time
//	do       the scheduler's choice: its kind and ID, and those of "node", "peer", "keep" and
//	         "client" that are not 0, as in {"deliver":7,"node":1,"peer":2}; see sim.Kind
//	fault    instead of "do": the sim.Fault that was injected
//	node     the node that handled an event
//	clock    the reading of that node's clock
//	event    the event, one of
//	         {"recovered":disk}
//	         {"received":from,"message":…}
//	         {"timer":name,"key":…}
//	         {"requested":client,"request":…,"command":…}
//	         {"persisted":mark}
//	         {"disconnected":peer}
//	effects  the node's effects in order, each one of
//	         {"send":to,"message":…}
//	         {"set":timer,"key":…,"min":…,"max":…}
//	         {"cancel":timer,"key":…}
//	         {"persist":mark,"writes":[…]}, where a write is {"append":record}, {"meta":record},
//	         {"label":record}, {"snapshot":record,"before":index,"redundant":true} or
//	         {"truncate":from}
//	         {"reply":client,"request":…,"result":…,"refusal":…}
//	         {"note":kind,"term":…,"slot":…,"value":…,"text":…}
//	lost     the number of messages that were lost in this step
//	client   a client's action: "id" is the client, "operation" the number of the operation in
//	         the run, "node" the node that it contacts, and "does" one of "invoke" (with
//	         "command"), "retry", and "return" (with "outcome", and "result" or "reason")
//	bytes    for a real node only: the canonical bytes of the event (package codec), in base64
//	hash     16 hexadecimal digits
//
// Within an event, an effect or a client's action, zero values are left out, except for the first
// key, the numbers of requests and operations, and the bounds of timers. Disks, faults, messages,
// records, commands and results are written by codec.Codec.AppendJSON.
//
// # The hash
//
// The hash is a rolling XXH64. It starts from the header, without the program's version, and each
// record's hash covers the previous hash and the record itself. Two runs are therefore equal if
// their last hashes are, and a changed byte is detected in the line in which it occurs. Verdicts
// have no hash, because they follow from the steps. The hash detects accidents, not forgery.
//
// # Replay
//
// The header has everything that is needed to repeat the run: the whole scenario, the name of the
// run, the seed, the mutant and the user's Interventions. A replay reads nothing from the records.
// It executes the run again and compares its own trace with the file (see Reader.Comparer). The
// replay must reach every recorded verdict, but may add verdicts of checks that are newer than the
// file.
//
// # Real nodes
//
// A real node writes the same format, with one section for each incarnation. The header's document
// (see Live) says how to create the node again, and a Player feeds it the recorded events. "t"
// counts from the start of the section, and "do" is the choice that a scheduler would have made,
// with the ID 0. If the node was killed, the section has no end, and its last line may be torn.
package trace

// Package trace records what happened in a simulated run, step by step, and compares a
// run with a record.
//
// A trace is a JSON Lines file of one or more sections, one per run. A section has, one
// per line:
//
//	{"trace":1,"scenario":…,"run":…,"seed":…,…}   the Header
//	{"n":1,"t":0,"do":{…},"node":1,…,"hash":"…"}  one record a step
//	{"verdict":{…}}                               one Finding a verdict
//	{"end":{"steps":…,"time":…,"hash":"…"}}       the End
//
// Times are nanoseconds of virtual time, except "clock". Nodes and clients are numbers,
// from 1; the header has their names.
//
// # The record of a step
//
// In this order, without what did not happen:
//
//	n        number of the step in the section, from 1
//	t        virtual time
//	do       the choice that was made: its kind with the choice's ID, as in
//	         {"deliver":7,"node":1,"peer":2}, and those of "node", "peer",
//	         "keep" and "client" that are not 0. What they mean for each kind
//	         stands at sim.Kind.
//	fault    in the place of do: the sim.Fault that struck or ended
//	node     the node that handled an event
//	clock    its own clock's reading
//	event    what it handled, one of
//	         {"recovered":disk}
//	         {"received":from,"message":…}
//	         {"timer":name,"key":…}
//	         {"requested":client,"request":…,"command":…}
//	         {"persisted":mark}
//	         {"disconnected":peer}
//	effects  what it wanted, in order, each one of
//	         {"send":to,"message":…}
//	         {"set":timer,"key":…,"min":…,"max":…}
//	         {"cancel":timer,"key":…}
//	         {"persist":mark,"writes":[…]}, of {"append":record}, {"meta":record},
//	         {"snapshot":record,"before":index,"redundant":true} and {"cutTail":from}
//	         {"reply":client,"request":…,"result":…,"refusal":…}
//	         {"note":kind,"term":…,"slot":…,"value":…,"text":…}
//	lost     how many messages were lost in this step
//	client   what a client did: "id" is its number, "operation" that of the
//	         operation in the run, "asks" the node asked, and "does" one of
//	         "invoke" (with "command"), "retry" (it asks another node), and
//	         "return" (with "outcome" and "result" or "reason")
//	bytes    of a real node's step: the event's canonical bytes (state.Codec), in
//	         base64
//	hash     16 hexadecimal digits
//
// Within an event, an effect or a client, values that are 0, "" or nil are left out,
// except the first field, the numbers of requests and operations, and the bounds of
// timers. Disks, faults, messages, records, commands, results and values are shown as by
// state.Codec.AppendJSON, with their Go types.
//
// # The hash
//
// The hash is a rolling one (XXH64, starting from what the header says of the run,
// without the code version): each record's hash covers the previous hash and the record
// up to its own. So equal last hashes mean equal runs, and a changed byte is detected in
// the record in which it occurs, or for the header at the latest in the next line.
// Findings have no hash: they follow from the steps. The hash detects accidents; it does
// not protect against deliberate changes.
//
// # Replay
//
// The header has everything needed to run again: the whole scenario, the run's name, the
// seed, the mutant, and the Interventions made by hand. Nothing is read back from the
// step records: replay executes the run again, writes it again, and compares line by line
// (Reader.Comparer).
//
// # Real nodes
//
// A real node writes the same format (Live): a section for each time it ran, and one
// record for each event it handled. The header's document says how to create the node
// again, and the bytes of the events are its input (Player). "t" counts from the start of
// the section, and "do" names the choice that a scheduler would have made, with an ID of
// 0. A section without an end is that of a node that was killed; its last line may be
// torn.
//
// The package is pure. It may import protocols, protocols/codec, network and sim, and
// knows no files: it writes to an io.Writer and reads from an io.Reader.
package trace

// Package historyfile reads, writes and checks files that hold histories.
//
// [Decode] reads the files of Jepsen, elle-cli and this program, and recognizes the format by its
// content. Every format is a sequence of events, which are maps with these fields:
//
//	process  the client, as a number or a name; "nemesis" is the fault injector
//	type     invoke, and later ok, fail (had no effect) or info (indeterminate)
//	f        the name of a history.Kind, or get, put, add or txn; txn may be omitted
//	value    the argument, and in the completion the result
//	time     nanoseconds; if no event has a time, line numbers are used
//	error    the reason for a failure
//
// The events may be EDN or JSON, one after another or in one vector. Tags such as
// #jepsen.history.Op are ignored:
//
//	{:process 0, :type :invoke, :f :read, :value nil, :time 12}
//	{"process":0,"type":"ok","f":"read","value":3,"time":15}
//
// They may also be tab-separated lines, as in Jepsen's history.txt and jepsen.log:
//
//	0	:invoke	:read	nil
//	2026-03-01 10:00:01,010{GMT}	INFO	[jepsen worker 0] jepsen.util: 0	:ok	:read	3
//
// The value of a cas is [expected new], that of a transfer is {:from a, :to b, :amount 5}, and that
// of a transaction is a vector of [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER]. With
// several keys, either the value is [key value] (jepsen.independent) or there is a field "key". An
// acquire may return a fencing token. For get and put, the empty string is the absent value.
//
// A value that is a transaction is read as one, whatever its f, and a file of transactions may
// omit all invocations. A drain returns all elements of a
// queue, and becomes one dequeue for each. Fields that no check uses, and the values of the nemesis,
// may hold anything that Clojure prints, such as #object[…] or a stack trace. The timestamps of a
// jepsen.log are its times, counted from the start of the test.
//
// [Check] also reads a history as it is drawn on a blackboard; see [ParseNotation].
//
// [ModelNamed] also knows the names that elle-cli gives to models, and [Check] guesses the model if
// none is given.
//
// [Encode] writes a header line and then one JSON event per operation, with both of its times:
//
//	{"format":"quorumlab-history","version":2,"operations":1}
//	{"process":1,"client":"A","node":"N1","side":"left","type":"ok","f":"write","key":"V","value":"V1","invoke":1000000,"return":3000000}
//
// The field "return" is null if the client never got a response. A cas or transfer whose condition
// was false has the type fail and "refused":true. Checks must explain such a response, whereas
// they ignore other failures. Such a cas may name the value that it has "found".
// If the request was repeated, "tried" lists the nodes that got it before "node".
package historyfile

// Package simtest runs script tests of a protocol: small simulations in which a script chooses
// every event and a golden text records the result.
//
// A script test is a txtar file in the protocol's testdata. The archive's comment explains what
// happens, why it matters and where the case comes from. The archive has these parts, in order:
//
//	-- setup --    the cluster, one "key: value" per line; optional
//	-- script --   the events, one command per line
//	-- output --   the expected result; go test -update rewrites it
//
// A protocol's external test package runs all files with [Run]. Each script is executed twice, and
// both runs must give the same output and the same final state. After every step, the invariants that the
// protocol defines by a predicate or a watcher must hold, except those that depend on time.
//
// # Setup
//
//	nodes: 3                 a count or names; default n1 n2 n3
//	members: n1 n2           the initial voters (must follow nodes); default all
//	clients: alice bob       a count or names; default c1 c2 c3
//	seed: 1
//	violates: one-value      the invariants that the script must violate; default none
//	reads: local             any other key is a parameter of the protocol
//
// A tick is 100ms. While time passes, a packet takes 1ms to 5ms and an fsync 1ms to 4ms, and a
// client times out after 10s.
//
// # Script
//
// Nothing happens unless a command causes it, and only the command run advances time. Lines that
// start with # are copied to the output.
//
//	boot n1 n2 n3            boot nodes for the first time, or restart them
//	crash n1 [keeping all|none|N]     crash, and keep that many unsynced writes
//	pause n1 / resume n1
//	sync n1                  complete the pending fsync; also several nodes, or all
//	fire election at n2      fire a timer; the timer's key may follow its name
//	rot record 2 of n1       corrupt data; also: rot meta of n1, rot snapshot of n1
//	lose disk n1             empty the disk of a node that is down
//	copy disk n1 / restore disk n1    save a copy; give it back to the node when it is down
//	hang disk n1 / repair disk n1     no fsync returns between the two
//	jump clock n1 by -5s
//
//	c1 asks n1: put x 1      send a request: get, put, cas x OLD NEW, create, delete or add
//	c1 asks n1 then n2: …    retry at n2 if n1 refuses or c1 gives up
//	c1 asks n1: put x 1; put y 2      one transaction
//	c1 asks n1: transfer a b 10
//	c1 asks n1: {"type": "Lookup", "Key": 5}      a request to the protocol's own Service
//	c1 asks n1: reconfigure n1 n2 n4
//	c1 gives up              time out the pending request
//	each c2 to c900 asks n1: add x 1  one request per client, each followed by settle
//
//	deliver n1→n2            deliver the oldest packet on a link (-> also works)
//	deliver Ack n2→n1        the oldest packet of a type; streams cannot reorder
//	deliver last Ack n2→n1   the newest packet of a type
//	deliver all [Ack] [n2→n1 | n1↔n2 | from n1 | to n2]
//	drop …, duplicate …               like deliver, for datagrams only
//	hold [LINKS] / release [LINKS]    run and settle deliver nothing on held links
//	cut n1→n2 | n1↔n2 | from n1 | to n1 | around n1 / heal [LINKS]
//	split n1 n2 | n3 n4 n5
//	break n1↔n2                       break a stream, and lose its packets in flight
//
//	settle                   deliver all packets and complete all fsyncs, but fire no timer
//	run 500ms                advance time; the seed schedules the events
//	run until leading at n2 [within 5s]      wait for a note by kind, by "TEXT" in quotes,
//	                                         or by kind and text: role looking
//	run until c1 is answered
//	run until quiet          wait until no packet or fsync is pending
//	closely COMMAND          show every step of the command
//	quietly COMMAND          show only notes and replies, which is the default for run
//
//	from here on             make later expectations ignore earlier notes and messages
//	expect …                 check a condition now
//
//	expect note leading at n2 [once | 3 times]     expect no note leading at n1
//	expect note "TRUNC" at n3            by text; by kind and text: expect note role looking
//	expect c1 got ok                     or a value, nothing, refused: REASON, unknown: REASON; expect c1 waits
//	expect n1.Role is leading            a field of the node's state; also: is not
//	expect n1.Log has 3                  the length of a slice or map
//	expect n1.disk.Meta.Epoch is 2       a field of the durable state on the node's disk
//	expect n1 n2 hold x = 1              expect n1 holds no x
//	expect n1 n2 agree                   the nodes' state machines are equal
//	expect 2 Ack sent [LINKS]            expect no Ack sent; also: in flight
//	expect timer election at n1          expect no timer election at n1
//
// The package is for tests only. It registers the test flag -update.
package simtest

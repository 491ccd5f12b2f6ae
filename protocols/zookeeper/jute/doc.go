// Package jute encodes and decodes the messages of package zookeeper in Jute, the wire format of
// ZooKeeper 3.9. It does not open sockets.
//
// Each packet is a 32-bit length followed by that many bytes. All numbers are big-endian. The
// client's first packet is a ConnectRequest, which a ConnectResponse answers. After that the client
// sends Requests, and the server sends Responses and WatchEvents.
//
// Each layout is defined once, as a method of coder that either reads or writes a record. Decoding
// copies a packet once, and the result shares that copy. A length field that exceeds the packet
// never causes an allocation.
//
// Characters above U+FFFF are sent as Java sends them, as two surrogates of three bytes each.
// Invalid bytes in a string are decoded as U+FFFD.
package jute

package main

import (
	"hash/crc32"
	"math/rand/v2"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/external/realserver"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
)

// gateway executes the requests of the scenario's clients in one ZooKeeper session, which moves
// between the servers. The lab checks the replies for linearizability.
type gateway struct {
	*client
	// types holds the type of each request that has no reply yet.
	types map[requestID]string
}

// requestID identifies a request of one of the scenario's clients.
type requestID struct {
	client  protocols.ClientID
	request uint64
}

// keyPrefix begins the name of the znode of every key.
const keyPrefix = "keys/"

// startGateway starts the gateway's session, which watches all keys.
func (m *machine) startGateway() *gateway {
	session := zookeeper.Session{Timeout: sessionTimeout, RecursiveWatch: "/" + strings.TrimSuffix(keyPrefix, "/")}
	for _, index := range rand.Perm(len(m.names)) {
		session.Servers = append(session.Servers, protocols.NodeID(index+1))
	}
	g := &gateway{client: m.newClient("the gateway", &zookeeper.Client{Session: session}), types: map[requestID]string{}}
	g.client.onReply = g.answer
	g.start()
	return g
}

// submit starts a read, write or cas.
func (g *gateway) submit(request *message) {
	body, m := &request.Body, g.machine
	command := kv.Command{Op: kv.Get, Key: keyPrefix + string(body.Key)}
	switch body.Type {
	case "write":
		command.Op, command.Value = kv.Put, m.pad(string(body.Value))
	case "cas":
		command.Op, command.Expect, command.Value = kv.CAS, m.pad(string(body.From)), m.pad(string(body.To))
	}
	id := requestID{protocols.ClientID(maelstrom.ClientNumber(request.Src)), body.ID}
	g.types[id] = body.Type
	g.step(protocols.Requested{Client: id.client, Request: id.request, Command: command})
}

// answer sends the reply to a request that the session has completed.
func (g *gateway) answer(reply protocols.Reply) {
	id, m := requestID{reply.Client, reply.Request}, g.machine
	requestType := g.types[id]
	delete(g.types, id)
	result, _ := reply.Result.(kv.Result)
	value, _, _ := strings.Cut(result.Value, padSeparator)
	if reply.Refusal != "" || result.Found && result.Value != m.pad(value) {
		m.reportCheck(realserver.SessionOrder, i18n.New("realserver.session.wrong-result", "Client", g.name, "Request", requestType))
		return
	}
	fields := `"type":"` + requestType + `_ok"`
	switch {
	case requestType != "write" && !result.Found:
		fields = `"type":"error","code":` + strconv.Itoa(maelstrom.KeyDoesNotExist)
	case requestType == "cas" && !result.Swapped:
		fields = `"type":"error","code":` + strconv.Itoa(maelstrom.PreconditionFailed)
	case requestType == "read":
		fields += `,"value":` + value
	}
	m.reply("c"+strconv.Itoa(int(id.client)), id.request, fields)
}

// padSeparator separates a value from its padding. JSON text never contains it.
const padSeparator = "\x00"

// pad returns the data that stands for a value in a znode: the value, and padding that depends only
// on the value. One value in sixteen has the full size, and the others at most 700 bytes, so that
// some records span the sectors of a disk.
func (m *machine) pad(value string) string {
	hash := int(crc32.ChecksumIEEE([]byte(value)))
	size := min(hash>>4%700, m.valueBytes)
	if hash%16 == 0 {
		size = m.valueBytes
	}
	if m.padding == "" {
		random, text := rand.NewPCG(1, 1), make([]byte, 0, m.valueBytes+paddingOffsets+16)
		for len(text) < m.valueBytes+paddingOffsets {
			text = strconv.AppendUint(text, random.Uint64()>>4, 16)
		}
		m.padding = string(text)
	}
	return value + padSeparator + m.padding[hash>>16%paddingOffsets:][:size]
}

// paddingOffsets is the number of places in machine.padding at which a value's padding may begin.
const paddingOffsets = 256

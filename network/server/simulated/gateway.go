package main

import (
	"hash/crc32"
	"math/rand/v2"
	"strconv"
	"strings"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/maelstrom"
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

// commandFor returns the command for a read, write or cas.
func (m *machine) commandFor(request *message) kv.Command {
	body := &request.Body
	command := kv.Command{Op: kv.Get, Key: keyPrefix + string(body.Key)}
	switch body.Type {
	case "write":
		command.Op, command.Value = kv.Put, m.pad(string(body.Value))
	case "cas":
		command.Op, command.Expect, command.Value = kv.CAS, m.pad(string(body.From)), m.pad(string(body.To))
	}
	return command
}

// submit starts a read, write or cas.
func (g *gateway) submit(request *message) {
	id := requestID{protocols.ClientID(maelstrom.ClientNumber(request.Src)), request.Body.ID}
	g.types[id] = request.Body.Type
	g.step(protocols.Requested{Client: id.client, Request: id.request, Command: g.machine.commandFor(request)})
}

// answer sends the reply to a request that the session has completed.
func (g *gateway) answer(reply protocols.Reply) {
	id := requestID{reply.Client, reply.Request}
	g.machine.answer(g.types[id], reply)
	delete(g.types, id)
}

// answer checks the value in the reply to a read, write or cas, and passes the reply to the lab.
func (m *machine) answer(requestType string, reply protocols.Reply) {
	result, _ := reply.Result.(kv.Result)
	value, _, _ := strings.Cut(result.Value, padSeparator)
	if reply.Refusal != "" || result.Found && result.Value != m.pad(value) {
		m.reportCheck(realserver.SessionOrder, i18n.New("realserver.session.wrong-result", "Client", "the gateway", "Request", requestType))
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
	m.reply("c"+strconv.Itoa(int(reply.Client)), reply.Request, fields)
}

// padSeparator separates a value from its padding. JSON text never contains it.
const padSeparator = "\x00"

// pad returns the data that stands for a value in a znode: the value, and padding that depends only
// on the value. One value in sixteen has the full size, and the others at most 700 bytes, so that
// some records span the sectors of a disk.
func (m *machine) pad(value string) string {
	hash := int(crc32.ChecksumIEEE([]byte(value)))
	size := min(hash>>4%700, m.ValueBytes)
	if hash%16 == 0 {
		size = m.ValueBytes
	}
	return value + padSeparator + m.paddingOf(hash>>16, size)
}

// paddingOf returns size random bytes, at most ValueBytes, that depend on a number.
func (m *machine) paddingOf(number, size int) string {
	if m.padding == "" {
		random, text := rand.NewPCG(1, 1), make([]byte, 0, m.ValueBytes+paddingOffsets+16)
		for len(text) < m.ValueBytes+paddingOffsets {
			text = strconv.AppendUint(text, random.Uint64()>>4, 16)
		}
		m.padding = string(text)
	}
	return m.padding[number%paddingOffsets:][:size]
}

// paddingOffsets is the number of places in machine.padding at which a value's padding may begin.
const paddingOffsets = 256

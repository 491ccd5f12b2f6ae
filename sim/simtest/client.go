package simtest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/sim"
)

// clientNamed returns the ID of the named client, or 0 if there is none.
func (p *player) clientNamed(name string) protocols.ClientID {
	return protocols.ClientID(1 + slices.IndexFunc(p.setup.Clients, func(c sim.Client) bool { return c.Name == name }))
}

// clientCommand executes a line of a test script that begins with a client's name. words is the
// rest of the line: "asks NODE [then NODE]…: COMMAND" sends a request, and "gives up" makes it time
// out.
func (p *player) clientCommand(id protocols.ClientID, words []string) {
	client := &p.sim.World.Clients[id-1]
	if strings.Join(words, " ") == "gives up" {
		if !client.Open {
			fail("%s has no pending request", client.Name)
		}
		p.choose(sim.Choice{Kind: sim.Expire, Client: id, ID: client.Call})
		return
	}
	end := slices.IndexFunc(words, func(w string) bool { return strings.HasSuffix(w, ":") })
	if end < 1 || words[0] != "asks" || end+1 == len(words) {
		fail(`write "CLIENT asks NODE [then NODE]: COMMAND" or "CLIENT gives up"`)
	}
	if client.Open {
		fail("%s still waits for its answer", client.Name)
	}
	targets := slices.Clone(words[1 : end+1])
	targets[len(targets)-1] = strings.TrimSuffix(targets[len(targets)-1], ":")
	contacts := p.nodes(slices.DeleteFunc(targets, func(w string) bool { return w == "then" }))
	command := p.parseRequest(words[end+1:])
	delete(p.answers, id)
	client.Contacts, client.Place = contacts, contacts[0]
	client.Script = append(client.Script, sim.Operation{Number: len(client.Script) + 1, Command: command})
	p.choose(sim.Choice{Kind: sim.Invoke, Client: id})
}

// each executes the script command "each CLIENT to CLIENT asks …", in which a range of clients
// sends the same request, one after the other. All messages are delivered after each request, and
// the output counts how many clients got each reply.
func (p *player) each(words []string) {
	if len(words) < 4 || words[1] != "to" {
		fail(`write "each CLIENT to CLIENT asks NODE: COMMAND"`)
	}
	first, last := p.clientNamed(words[0]), p.clientNamed(words[2])
	if first == 0 || last < first {
		fail("%s to %s is not a range of clients in setup order", words[0], words[2])
	}
	p.muted = true
	replyCounts := map[string]int{}
	for id := first; id <= last; id++ {
		p.clientCommand(id, words[3:])
		p.settle(nil)
		replyCounts[cmp.Or(p.answers[id], "no answer")]++
	}
	p.muted = false
	for _, answer := range slices.Sorted(maps.Keys(replyCounts)) {
		p.printLine("  %d of them have: %s", replyCounts[answer], answer)
	}
}

// parseRequest parses the command in a script line "CLIENT asks NODE: COMMAND". It is a membership
// change, a transfer between accounts, or key-value commands separated by semicolons.
func (p *player) parseRequest(words []string) protocols.Command {
	if words[0] == "reconfigure" {
		return protocols.Reconfigure{Members: slices.Sorted(slices.Values(p.nodes(words[1:])))}
	}
	if service := p.setup.Protocol.Lab.Service; service != nil {
		request, err := service.ParseRequest(strings.Join(words, " "))
		must(err)
		return request
	}
	if words[0] == "transfer" && len(words) == 4 {
		return kv.Transfer(words[1], words[2], int64(parseNumber(words[3])))
	}
	var transaction kv.Transaction
	for part := range strings.SplitSeq(strings.Join(words, " "), ";") {
		transaction.Commands = append(transaction.Commands, parseKVCommand(strings.Fields(part)))
	}
	if len(transaction.Commands) == 1 {
		return transaction.Commands[0]
	}
	return transaction
}

// kvCommandForms maps the name of each key-value command in scripts to its operation and arguments.
var kvCommandForms = map[string]struct {
	op    kv.Op
	words string
}{
	"get": {kv.Get, "KEY"}, "put": {kv.Put, "KEY VALUE"}, "cas": {kv.CAS, "KEY OLD VALUE"},
	"create": {kv.CAS, "KEY VALUE"}, "delete": {kv.Delete, "KEY"}, "add": {kv.Add, "KEY VALUE"},
}

// parseKVCommand parses one key-value command, such as "put x 1".
func parseKVCommand(words []string) kv.Command {
	if len(words) == 0 {
		fail("an empty command")
	}
	form, known := kvCommandForms[words[0]]
	if !known {
		commandNames := append(slices.Sorted(maps.Keys(kvCommandForms)), "reconfigure", "transfer")
		fail("a client cannot ask to %q: %s", words[0], hint.For(words[0], commandNames))
	}
	names, given := strings.Fields(form.words), map[string]string{}
	if len(words) != 1+len(names) {
		fail("write \"%s %s\"", words[0], form.words)
	}
	for i, name := range names {
		given[name] = words[i+1]
	}
	return kv.Command{Op: form.op, Key: given["KEY"], Expect: given["OLD"], Value: given["VALUE"], Absent: words[0] == "create"}
}

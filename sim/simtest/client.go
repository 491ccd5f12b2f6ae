package simtest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// clientNamed returns the named client, 0 if there is none.
func (p *player) clientNamed(name string) protocols.ClientID {
	return protocols.ClientID(1 + slices.IndexFunc(p.setup.Clients, func(c sim.Client) bool { return c.Name == name }))
}

// clientDoes: asks NODE [then NODE]…: COMMAND, or gives up.
func (p *player) clientDoes(id protocols.ClientID, words []string) {
	client := &p.sim.World.Clients[id-1]
	if strings.Join(words, " ") == "gives up" {
		if !client.Open {
			fail("%s waits for nothing", client.Name)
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
	asked := slices.Clone(words[1 : end+1])
	asked[len(asked)-1] = strings.TrimSuffix(asked[len(asked)-1], ":")
	contacts := p.nodes(slices.DeleteFunc(asked, func(w string) bool { return w == "then" }))
	command := p.commandOf(words[end+1:])
	delete(p.answers, id)
	client.Contacts, client.Place = contacts, contacts[0]
	client.Script = append(client.Script, sim.Operation{Number: len(client.Script) + 1, Command: command})
	p.choose(sim.Choice{Kind: sim.Invoke, Client: id})
}

// each: CLIENT to CLIENT asks …: the clients ask in turn, in setup order, and each is
// served as by settle. Their answers are summarized.
func (p *player) each(words []string) {
	if len(words) < 4 || words[1] != "to" {
		fail(`write "each CLIENT to CLIENT asks NODE: COMMAND"`)
	}
	first, last := p.clientNamed(words[0]), p.clientNamed(words[2])
	if first == 0 || last < first {
		fail("%s to %s are no clients in their order", words[0], words[2])
	}
	p.muted = true
	told := map[string]int{}
	for id := first; id <= last; id++ {
		p.clientDoes(id, words[3:])
		p.settle(nil)
		told[cmp.Or(p.answers[id], "no answer")]++
	}
	p.muted = false
	for _, answer := range slices.Sorted(maps.Keys(told)) {
		p.say("  %d of them have: %s", told[answer], answer)
	}
}

// commandOf reads what a client asks for.
func (p *player) commandOf(words []string) protocols.Command {
	if words[0] == "reconfigure" {
		return protocols.Reconfigure{Members: slices.Sorted(slices.Values(p.nodes(words[1:])))}
	}
	if words[0] == "transfer" && len(words) == 4 {
		return kv.Transfer(words[1], words[2], int64(number(words[3])))
	}
	var transaction kv.Transaction
	for part := range strings.SplitSeq(strings.Join(words, " "), ";") {
		transaction.Commands = append(transaction.Commands, simple(strings.Fields(part)))
	}
	if len(transaction.Commands) == 1 {
		return transaction.Commands[0]
	}
	return transaction
}

// forms are the commands of a kv.KV, with the words that follow each.
var forms = map[string]struct {
	op    kv.Op
	words string
}{
	"get": {kv.Get, "KEY"}, "put": {kv.Put, "KEY VALUE"}, "cas": {kv.CAS, "KEY OLD VALUE"},
	"create": {kv.CAS, "KEY VALUE"}, "delete": {kv.Delete, "KEY"}, "add": {kv.Add, "KEY VALUE"},
}

// simple reads one of them.
func simple(words []string) kv.Command {
	if len(words) == 0 {
		fail("an empty command")
	}
	form, known := forms[words[0]]
	if !known {
		verbs := append(slices.Sorted(maps.Keys(forms)), "reconfigure", "transfer")
		fail("a client cannot ask to %q: %s", words[0], hint.For(words[0], verbs))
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

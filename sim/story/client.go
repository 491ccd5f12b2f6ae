package story

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/machine"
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
		return machine.Transfer(words[1], words[2], int64(number(words[3])))
	}
	var transaction machine.Transaction
	for part := range strings.SplitSeq(strings.Join(words, " "), ";") {
		transaction.Commands = append(transaction.Commands, simple(strings.Fields(part)))
	}
	if len(transaction.Commands) == 1 {
		return transaction.Commands[0]
	}
	return transaction
}

// simple reads one command of a machine.KV.
func simple(words []string) machine.Command {
	forms := map[string]string{
		"get": "KEY", "put": "KEY VALUE", "cas": "KEY OLD NEW",
		"create": "KEY VALUE", "delete": "KEY", "add": "KEY AMOUNT",
	}
	if len(words) == 0 {
		fail("an empty command")
	}
	form, known := forms[words[0]]
	if !known {
		verbs := append(slices.Sorted(maps.Keys(forms)), "reconfigure", "transfer")
		fail("a client cannot ask to %q: %s", words[0], hint.For(words[0], verbs))
	}
	if len(words) != 1+len(strings.Fields(form)) {
		fail("write \"%s %s\"", words[0], form)
	}
	c := machine.Command{Key: words[1], Value: words[len(words)-1]}
	switch words[0] {
	case "get":
		c.Op, c.Value = machine.Get, ""
	case "put":
		c.Op = machine.Put
	case "cas":
		c.Op, c.Expect = machine.CAS, words[2]
	case "create":
		c.Op, c.Absent = machine.CAS, true
	case "delete":
		c.Op, c.Value = machine.Delete, ""
	case "add":
		c.Op = machine.Add
	}
	return c
}

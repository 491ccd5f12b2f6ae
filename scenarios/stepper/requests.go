package stepper

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// requestKeys returns the keys of the user's requests: the one that is written, and the two accounts of a
// transfer. accounts is nil unless two keys begin with a number.
func requestKeys(run *spec.Run) (register string, accounts []string) {
	keys := slices.Sorted(maps.Keys(run.Initial))
	for _, key := range keys {
		if _, err := strconv.Atoi(run.Initial[key]); err == nil {
			accounts = append(accounts, key)
		}
	}
	if len(accounts) < 2 {
		accounts = nil
	}
	for i := range run.Script {
		if o := &run.Script[i]; o.Kind == spec.Write && !slices.Contains(accounts, o.Key) {
			register = cmp.Or(register, o.Key)
		}
	}
	for _, key := range append(keys, playgroundKey, playgroundKey+"2") {
		if !slices.Contains(accounts, key) {
			register = cmp.Or(register, key)
		}
	}
	return register, accounts[:min(len(accounts), 2)]
}

// unusedValue returns the first of A to Z, AA, AB and so on that a run neither writes nor begins with, so that a
// read shows which write it has seen.
func unusedValue(run *spec.Run) string {
	used := slices.Collect(maps.Values(run.Initial))
	for i := range run.Script {
		used = append(used, run.Script[i].Value)
	}
	for index := 0; ; index++ {
		if value := nthValue(index); !slices.Contains(used, value) {
			return value
		}
	}
}

func nthValue(index int) string {
	letter := string(rune('A' + index%26))
	if index < 26 {
		return letter
	}
	return nthValue(index/26-1) + letter
}

// RequestMenu returns the requests that the user can send. The caller sets the Node of their commands.
func (t *Tree) RequestMenu() (menu []MenuEntry) {
	register, accounts := requestKeys(t.Branch().Run)
	commands := []Command{{Name: Write}, {Name: Read, Text: register}}
	if t.IsAboutTransfers() {
		commands = []Command{{Name: Transfer}, {Name: Read}}
		for _, account := range transferAccounts {
			commands = append(commands, Command{Name: Read, Text: account})
		}
	} else if accounts != nil && !t.World().Setup().Protocol.Lab.LacksTransfers {
		commands = append(commands, Command{Name: Transfer}, Command{Name: Read, Text: accounts[0]}, Command{Name: Read, Text: accounts[1]})
	}
	for _, command := range commands {
		request, refusal := t.newRequest(command)
		entry := MenuEntry{Label: describeRequest(&request), Command: command, Refusal: refusal}
		if command.Name == Read && command.Text == "" {
			entry.Label = i18n.New("playground.read-own")
		}
		menu = append(menu, entry)
	}
	return menu
}

// newRequest returns the keys and the value for the command Read, Write or Transfer.
func (t *Tree) newRequest(command Command) (request trace.Request, refusal i18n.Message) {
	run := t.Branch().Run
	register, accounts := requestKeys(run)
	switch {
	case t.IsAboutTransfers() && command.Name == Read:
		request = trace.Request{Key: cmp.Or(command.Text, accountAt(command.Node))}
	case t.IsAboutTransfers():
		request = trace.Request{Key: accountAt(payerNode), To: accountAt(payeeNode), Amount: transferAmount}
	case command.Name == Read:
		request = trace.Request{Key: cmp.Or(command.Text, register)}
	case command.Name == Write:
		request = trace.Request{Key: register, Value: unusedValue(run)}
	case accounts != nil:
		request = trace.Request{Key: accounts[0], To: accounts[1]}
	default:
		refusal = i18n.New("stepper.refusal.no-accounts")
	}
	if !t.IsSimulated() || !takesRequests(run) {
		refusal = i18n.New("stepper.refusal.no-store")
	}
	return request, refusal
}

// requestIntervention translates the command Read, Write or Transfer.
func (t *Tree) requestIntervention(command Command) (intervention trace.Intervention, refusal i18n.Message) {
	request, refusal := t.newRequest(command)
	request.Node = cmp.Or(command.Node, t.defaultNode())
	if refusal = i18n.First(refusal, t.validateNodes(request.Node)); !refusal.IsZero() {
		return intervention, refusal
	}
	request.Client = "you-" + t.NodeNames()[request.Node-1] // A lesson's own clients have their plans.
	if t.IsPlayground() {
		request.Client = cmp.Or(command.Client, t.clientAt(request.Node))
	}
	switch {
	case command.Client != "" && !slices.Contains(t.MovableClients(), command.Client):
		refusal = i18n.New("stepper.refusal.no-such-client", "Client", command.Client)
	case t.isWaiting(request.Client):
		refusal = i18n.New("stepper.refusal.client-waits", "Client", request.Client)
	}
	return trace.Intervention{Request: &request}, refusal
}

// isWaiting reports whether the named client has a request open.
func (t *Tree) isWaiting(client string) bool {
	w := t.World()
	return slices.ContainsFunc(w.Clients, func(c sim.Client) bool { return c.Open && w.Clients[c.Session()-1].Name == client })
}

// ownRequests returns the requests that the user has sent so far, the latest first.
func (t *Tree) ownRequests() (requests []*trace.Request) {
	for _, intervention := range slices.Backward(t.Branch().interventionsUpTo(t.Step())) {
		if intervention.Request != nil {
			requests = append(requests, intervention.Request)
		}
	}
	return requests
}

// MovableClients returns the values for Command.Client: the clients that have sent a request in a playground, the latest first.
func (t *Tree) MovableClients() (names []string) {
	for _, request := range t.ownRequests() {
		if t.IsPlayground() && !slices.Contains(names, request.Client) {
			names = append(names, request.Client)
		}
	}
	return names
}

// PlaceOf returns the node to which one of the MovableClients has sent its last request.
func (t *Tree) PlaceOf(client string) protocols.NodeID {
	for _, request := range t.ownRequests() {
		if request.Client == client {
			return request.Node
		}
	}
	return 0
}

// clientAt returns the playground's client that sends a request to the node unless the user names another.
func (t *Tree) clientAt(node protocols.NodeID) string {
	for _, client := range t.MovableClients() {
		if t.PlaceOf(client) == node {
			return client
		}
	}
	return clientNames[node-1]
}

// takesRequests reports whether the nodes of a run are a key-value store.
func takesRequests(run *spec.Run) bool {
	return !run.Capabilities().HasOwnWorkload && run.Service == nil && len(run.Applications) == 0
}

// defaultNode returns the leader if it runs, or else the first node that does.
func (t *Tree) defaultNode() protocols.NodeID {
	if leader := t.Leader(); leader != 0 && t.NodeStatus(leader) == NodeLeader {
		return leader
	}
	first := slices.IndexFunc(t.World().Nodes, func(m sim.Machine) bool { return m.Up && !m.Paused })
	return protocols.NodeID(max(first, 0) + 1)
}

// describeRequest returns a text such as "write x=A".
func describeRequest(r *trace.Request) i18n.Message {
	switch {
	case r.Value != "":
		return i18n.New("history.request.write", "Key", r.Key, "Value", r.Value)
	case r.To != "":
		return i18n.New("history.request.transfer", "Amount", cmp.Or(r.Amount, 1), "From", r.Key, "To", r.To, "ReadKey", "")
	}
	return i18n.New("history.request.read", "Key", r.Key)
}

// TimerMenu returns a command FireTimer for each timer that the user can fire now.
func (t *Tree) TimerMenu() (menu []MenuEntry) {
	for _, machine := range t.Started().World().Nodes {
		var names []string
		for _, armed := range machine.Timers {
			name := armed.Timer.Name
			if machine.Paused || slices.Contains(names, name) {
				continue
			}
			names = append(names, name)
			label := i18n.New("stepper.fire-timer", "Node", t.NodeNames()[machine.ID-1], "Timer", TimerName(armed.Timer))
			menu = append(menu, MenuEntry{Label: label, Command: Command{Name: FireTimer, Node: machine.ID, Text: name}})
		}
	}
	return menu
}

// timerIntervention translates the command FireTimer.
func (t *Tree) timerIntervention(command Command) (intervention trace.Intervention, refusal i18n.Message) {
	if refusal = t.validateNodes(command.Node); !refusal.IsZero() {
		return intervention, refusal
	}
	for _, armed := range t.World().Nodes[command.Node-1].Timers {
		if armed.Timer.Name == command.Text {
			return trace.Intervention{Choose: &sim.Choice{Kind: sim.Fire, Node: command.Node, ID: armed.ID}}, refusal
		}
	}
	return intervention, i18n.New("stepper.refusal.no-such-item")
}

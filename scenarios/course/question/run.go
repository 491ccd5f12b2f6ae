package question

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Run is a run that reaches the goal of a question.
type Run struct {
	// Events is the number of timeouts, requests and faults after the start.
	Events int
	// IsShortest is true if no run that the search could take has fewer events.
	IsShortest bool
	// Story tells the run, one event at a time.
	Story []Episode
	// Trace holds the run in the form that `quorumlab step` and `replay` read.
	Trace *explore.Trace

	question *Question
	model    *nodes.Model
	path     *explore.Path
}

// Episode is one event of a run, with all that follows from it.
type Episode struct {
	// Number counts the episodes that are among Run.Events, from 1. It is 0 for what leads up to the start, and for the
	// arrival of a message whose delay has been counted.
	Number int
	// Event says what happens.
	Event i18n.Message
	// Messages says which messages then arrive and which are lost.
	Messages i18n.Message
	// Changes gives the new state of each node that changes, and then the answers that clients get.
	Changes []i18n.Message
	// end is the number of steps of the model after which the episode is over.
	end int
}

// newRun returns the run that leads to a position. It repeats the run in a model that has only the clients which
// take part, and in the simulator.
func (c *cluster) newRun(goal *predicate.Predicate, last *position, isShortest bool) (*Run, error) {
	steps, positions := last.path()
	var clients []string
	for _, label := range steps {
		if name := c.model.Action(label).Client; name != "" {
			clients = append(clients, name)
		}
	}
	parameters := explore.Values{TextParameter: c.WithoutClaims(), clientsParameter: strings.Join(clients, " ")}
	r := &Run{Events: int(last.events), IsShortest: isShortest, question: c.Question}
	r.Trace = explore.NewTrace(c.Protocol.Name, c.model, parameters, c.Rule.Mutant, "", &explore.Path{Steps: steps})
	var err error
	if r.model, err = c.modelWith(clients); err == nil {
		r.path, err = explore.ReplayTrace(r.model, r.Trace)
	}
	if err == nil {
		err = r.model.Replay(r.path)
	}
	if err == nil {
		err = r.tell(c, goal, positions)
	}
	if err != nil {
		return r, fmt.Errorf("the run that answers the question cannot be repeated: %w", err)
	}
	return r, nil
}

// describeViolation explains how the run violates the property that a goal names, if it names one.
func (r *Run) describeViolation(goal *predicate.Predicate) i18n.Message {
	if r.path == nil || goal.Properties == nil {
		return i18n.Message{}
	}
	return r.model.DescribeViolation(r.path, goal.Properties[0])
}

// tell fills in the story of the run, which passes through the given positions of a search of c.
func (r *Run) tell(c *cluster, goal *predicate.Predicate, positions []*position) error {
	driver, err := r.model.NewDriver()
	if err != nil {
		return err
	}
	world, err := r.model.StartWorld()
	if err != nil {
		return err
	}
	t := teller{run: r, driver: driver, narrator: narrate.Of(world.Setup()), event: i18n.New("question.story.begin")}
	t.numberClients(goal, world.Setup().Clients)
	isStarted := false
	for _, p := range positions {
		switch {
		case !isStarted && p.isStart && p.parent != nil:
			t.end, t.event, t.number = t.end+len(p.steps), c.describeLeadUp(p), int(p.events)
			if p.crashesAreSilent {
				t.event = i18n.Sentences(t.event, i18n.New("question.story.silent"))
			}
			t.finishEpisode(false)
			t.event, isStarted = i18n.Message{}, true
			continue
		case p.isStart:
			isStarted = true
		case isStarted && p.begins != noEvent:
			t.finishEpisode(true)
			t.event, t.number = t.describeEvent(p, c), int(p.events)
			if p.begins == releaseEvent {
				t.number = 0
			}
		}
		t.end += len(p.steps)
	}
	t.finishEpisode(true)
	return nil
}

// describeLeadUp says what has happened before the given start.
func (c *cluster) describeLeadUp(start *position) i18n.Message {
	switch {
	case start.events > 0:
		return i18n.New("question.story.earlier-write")
	case c.startsInService:
		return i18n.New("question.story.in-service")
	case c.board.Notation == protocols.TransactionStates:
		return i18n.New("question.story.lead-up")
	}
	return i18n.New("question.story.faults-begin")
}

// teller divides a run into episodes.
type teller struct {
	run      *Run
	driver   *nodes.Driver
	narrator *narrate.Narrator
	// event is the event of the current episode, which has the steps from start up to end.
	event      i18n.Message
	start, end int
	// number is the Episode.Number of the current episode.
	number int
	// clients holds the number by which the story calls each client of the model, by its name.
	clients map[string]int
}

// numberClients numbers the clients in the order of their requests. A client of the model sends one request to one
// node, so those that stand for one client of the goal share a number.
func (t *teller) numberClients(goal *predicate.Predicate, clients []sim.Client) {
	path, continues := t.run.path, map[string]string{}
	for _, pair := range goal.SameClient(t.driver.History(path.States[len(path.Steps)])) {
		continues[clients[pair[1].Session-1].Name] = clients[pair[0].Session-1].Name
	}
	t.clients = map[string]int{}
	count := 0
	for _, label := range path.Steps {
		name := t.run.model.Action(label).Client
		if earlier, ok := continues[name]; ok {
			t.clients[name] = t.clients[earlier]
		} else if name != "" && t.clients[name] == 0 {
			count++
			t.clients[name] = count
		}
	}
}

// describeEvent says with which event the steps to the position p of a search of c begin.
func (t *teller) describeEvent(p *position, c *cluster) i18n.Message {
	name := t.narrator.NodeName
	switch p.begins {
	case partitionEvent:
		return i18n.New("question.story.partition", "Sides", c.describePartition(p.sides))
	case healEvent:
		return i18n.New("question.story.heal")
	case noticeEvent:
		node := c.model.Action(p.steps[len(p.steps)-1]).Node
		return i18n.New("question.story.notice", "Nodes", i18n.And(c.sideOf(p.sides, node)...))
	case delayEvent:
		message := t.narrator.MessageLabel(c.driver.Message(p.delayed))
		return i18n.New("question.story.delay", "From", name(p.delayed.From), "To", name(p.delayed.To), "Message", message)
	}
	switch a := t.run.model.Action(t.run.path.Steps[t.end]); {
	case p.begins == rebootEvent:
		return i18n.New("question.story.reboot", "Node", name(a.Node))
	case p.begins == releaseEvent:
		return i18n.New("question.story.release", "From", name(a.Peer), "To", name(a.Node), "Message", t.narrator.MessageLabel(a.Message))
	case a.Message != nil:
		return i18n.New("question.story.lost-reply", "From", name(a.Peer), "To", name(a.Node), "Message", t.narrator.MessageLabel(a.Message))
	case a.Command != nil:
		return i18n.New("question.story.request", "Client", t.clients[a.Client], "Node", name(a.Node), "Command", t.narrator.ShortCommand(a.Command))
	case a.Timer.Name != "":
		return i18n.New("question.story.timeout", "Node", name(a.Node), "Timer", stepper.TimerName(a.Timer))
	default:
		return i18n.New("question.story.step."+a.Kind, "Node", name(a.Node))
	}
}

// finishEpisode adds the current episode to the story, unless it is the beginning and nothing has changed in it.
func (t *teller) finishEpisode(tellsMessages bool) {
	e, c := Episode{Number: t.number, Event: t.event, end: t.end}, &t.run.question.context
	for i, name := range c.Names {
		before, after := t.describeNode(t.start, protocols.NodeID(i+1)), t.describeNode(t.end, protocols.NodeID(i+1))
		if !before.Equal(after) {
			e.Changes = append(e.Changes, i18n.New("question.node", "Node", name, "State", after))
		}
	}
	e.Changes = append(e.Changes, t.describeAnswers()...)
	if tellsMessages {
		e.Messages = t.describeMessages()
	}
	if isBeginning := t.event.Has("question.story.begin"); !t.event.IsZero() && (!isBeginning || e.Changes != nil) {
		t.run.Story = append(t.run.Story, e)
	}
	t.start = t.end
}

// describeAnswers says which of the goal's reads and writes succeed in the current episode.
func (t *teller) describeAnswers() (answers []i18n.Message) {
	before := t.driver.History(t.run.path.States[t.start])
	for _, op := range t.driver.History(t.run.path.States[t.end]) {
		wasAnswered := slices.ContainsFunc(before, func(old history.Operation) bool { return old.Session == op.Session && old.Outcome == history.OK })
		switch {
		case op.Outcome != history.OK || wasAnswered:
		case op.Kind == history.Write:
			answers = append(answers, i18n.New("question.story.acknowledged", "Node", op.Node, "Value", op.In.Text))
		case op.Kind == history.Read && op.Out.Present:
			answers = append(answers, i18n.New("question.story.read", "Node", op.Node, "Value", op.Out.Text))
		case op.Kind == history.Read:
			answers = append(answers, i18n.New("question.story.read-nothing", "Node", op.Node))
		}
	}
	return answers
}

// describeNode returns the state of a node after the given number of steps.
func (t *teller) describeNode(steps int, id protocols.NodeID) i18n.Message {
	state := t.run.path.States[steps]
	node := t.driver.DescribeNode(state, id)
	c, sketch := &t.run.question.context, predicate.SketchOf(&node, t.driver.IsUp(state, id))
	if sketch.IsDown && c.Board.Notation == protocols.StoredValues {
		sketch.Term = 0 // It is the term that the node would begin after a restart.
	}
	return c.Describe(&sketch)
}

// describeMessages says for each type of message in the current episode which nodes it reaches and which it
// misses. It leaves out replies and votes that arrive, which go without saying.
func (t *teller) describeMessages() i18n.Message {
	type outcome struct {
		message string
		isLost  bool
	}
	var outcomes []outcome
	receivers, board := map[outcome][]string{}, t.run.question.context.Board
	for _, label := range t.run.path.Steps[t.start:t.end] {
		a := t.run.model.Action(label)
		f := outcome{protocols.MessageType(a.Message), a.Kind != "deliver"}
		routine, _ := a.Message.(display.Routine)
		_, isAdvisory := a.Message.(protocols.Advisory)
		isImplied := slices.Contains(board.Replies, f.message) || slices.Contains(board.Withheld, f.message) || isAdvisory
		if a.Message == nil || isImplied || routine != nil && routine.IsRoutine() {
			continue
		}
		if receivers[f] == nil {
			outcomes = append(outcomes, f)
		}
		if name := t.narrator.NodeName(a.Node); !slices.Contains(receivers[f], name) {
			receivers[f] = append(receivers[f], name)
		}
	}
	var clauses []i18n.Message
	for _, f := range outcomes {
		id := "question.story.reaches"
		if f.isLost {
			id = "question.story.misses"
		}
		clauses = append(clauses, i18n.New(id, "Message", f.message, "Nodes", i18n.And(receivers[f]...)))
	}
	return i18n.Clauses(clauses...)
}

// Summary says how long the run is, and whether a shorter one may exist.
func (r *Run) Summary() i18n.Message {
	switch {
	case r.Events == 0:
		return i18n.New("question.run.no-events")
	case r.IsShortest:
		return i18n.New("question.run.shortest", "Count", r.Events)
	}
	return i18n.New("question.run.some", "Count", r.Events)
}

// Source returns the run that answers r for the interactive debugger, which stops after each episode. render puts a
// message into the user's language. r.Run must not be nil.
func (r *Result) Source(render func(i18n.Message) string) (*stepper.Source, error) {
	run := r.Run
	source, err := stepper.NewModelSource(run.question.lab, run.model, run.Trace)
	if err != nil {
		return nil, err
	}
	var captions []stepper.Caption
	for _, e := range run.Story {
		captions = append(captions, stepper.Caption{After: e.end, Text: render(i18n.Sentences(e.Event, e.Sentence()))})
	}
	captions = append(captions, stepper.Caption{After: len(run.path.Steps), Text: render(i18n.Sentences(r.Headline(), r.Reason))})
	source.Narrate(i18n.First(i18n.Plain(run.question.Title), r.Headline()), captions)
	return source, nil
}

// Sentence returns e.Messages as a sentence, or the zero Message.
func (e *Episode) Sentence() i18n.Message {
	if e.Messages.IsZero() {
		return e.Messages
	}
	return i18n.New("question.story.sentence", "Text", e.Messages)
}

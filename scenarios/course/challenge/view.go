package challenge

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"strconv"

	"quorumlab/checker/explore"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/narrate"
)

// View is what the terminal and the browser show of a challenge in progress. A challenge is a
// puzzle in which a student makes moves, such as delivering a message or crashing a node, to
// violate a safety property.
type View struct {
	// Tree holds the game so far as a run that the interactive debugger can show, positioned at its
	// last step.
	Tree *stepper.Tree `json:"-"`
	// Scene is the picture of the cluster after the latest move.
	Scene *stepper.Scene `json:"-"`
	// Moves lists the moves that the student can play next.
	Moves []Move
	// Played lists the student's moves so far.
	Played []PlayedMove
	// Score compares the number of moves played with that of a shortest solution.
	Score i18n.Message
	// Limits says how many faults and timeouts the student has left. It is zero if the rules allow
	// none.
	Limits i18n.Message
	// IsSolved is true if the moves so far have violated the property.
	IsSolved bool
	// Violation describes how the property was violated. Its step numbers count the student's
	// moves. It is zero until the challenge is solved.
	Violation i18n.Message
}

// Move is an action that the student may take in a challenge to break a protocol, such as
// delivering a message or crashing a node.
type Move struct {
	// ID is the argument for Game.Play.
	ID string
	// Kind says what the move does.
	Kind MoveKind
	// Text describes the move.
	Text i18n.Message
	// Node is the node at which the move happens.
	Node protocols.NodeID
	// Peer is the sender of the message, or the other end of the connection that breaks. Otherwise
	// it is 0.
	Peer protocols.NodeID
	// Message is the stepper.SceneMessage.ID of the message that is delivered or dropped, or "".
	Message string
}

// PlayedMove describes one action, such as delivering a message or crashing a node, that a student
// has taken in a challenge (an interactive puzzle).
type PlayedMove struct {
	// Text describes the move.
	Text i18n.Message
	// Consequences lists the automatic deliveries that followed the move, the results that clients
	// got, and the nodes' elections and decisions.
	Consequences []i18n.Message
}

// View returns what the student sees of a challenge (an interactive puzzle) after the moves made so
// far. It returns an error if those moves cannot be replayed in the simulator.
func (g *Game) View(ctx context.Context) (*View, error) {
	m, c := g.model, g.Challenge
	source, err := stepper.NewModelSource(g.lab, m.nodes, explore.NewTrace(c.Name, m.nodes, m.settings, c.Mutant, c.Violate, &g.path))
	if err != nil {
		return nil, err
	}
	tree, err := stepper.NewTree(ctx, source, 0)
	if err != nil {
		return nil, err
	}
	tree.GoToStep(tree.StepCount())
	played, err := g.describePlayed()
	if err != nil {
		return nil, err
	}
	v := &View{Tree: tree, Scene: g.scene(tree), Played: played, Score: g.describeScore(), Limits: g.describeLimits()}
	for _, o := range g.options() {
		move := Move{ID: o.id, Kind: o.kind, Text: g.describe(o.step), Node: o.Node, Peer: o.Peer}
		if o.Message != nil {
			choice, _, err := m.nodes.SimulatorAction(tree.World(), o.label)
			if err != nil {
				return nil, err
			}
			move.Message = "m" + strconv.FormatUint(choice.ID, 10)
		}
		v.Moves = append(v.Moves, move)
	}
	if v.IsSolved = g.IsSolved(); v.IsSolved && m.reach != nil {
		_, v.Violation = m.reaches(g.state())
	} else if v.IsSolved {
		v.Violation = g.numberByMoves(m.nodes.DescribeViolation(&g.path, c.Violate))
	}
	return v, nil
}

// describe returns the text with which the student sees s, one move in a challenge (a puzzle), such
// as delivering or dropping a message.
func (g *Game) describe(s *step) i18n.Message {
	setup := g.model.setup
	id, node := "challenge.move."+string(s.kind), setup.Name(s.Node)
	switch s.kind {
	case Request:
		return i18n.New(id, "Client", s.Client, "Node", node, "Command", narrate.Of(setup).Value(s.Command))
	case Deliver, Drop:
		return i18n.New(id, "From", setup.Name(s.Peer), "To", node, "Message", narrate.Of(setup).MessageLabel(s.Message))
	case Break:
		return i18n.New(id, "Node", node, "Peer", setup.Name(s.Peer))
	case Timeout:
		return i18n.New(id, "Node", node, "Meaning", cmp.Or(g.Challenge.Text(g.Language).Timers[s.Timer.Name], s.Timer.Name))
	}
	return i18n.New(id, "Node", node)
}

// maxListedArrivals limits the description of what follows a student's move in a challenge (an
// interactive puzzle). Up to this many messages that are then delivered automatically are listed
// one by one. If there are more, as in an election, only their number is shown.
const maxListedArrivals = 4

// describePlayed describes the moves that the student has played in the challenge, such as
// delivering a message, and the consequences of each.
func (g *Game) describePlayed() (played []PlayedMove, err error) {
	events, err := g.model.nodes.Events(&g.path, "")
	if err != nil {
		return nil, err
	}
	setup := g.model.setup
	for i, t := range g.turns {
		end := len(g.path.Steps)
		if i+1 < len(g.turns) {
			end = g.turns[i+1].stepsBefore
		}
		var all, withoutArrivals []i18n.Message
		for n := t.stepsBefore; n < end; n++ {
			if s := g.model.classify(g.path.Steps[n]); s.isAutomatic && s.kind == Deliver {
				label := narrate.Of(setup).MessageLabel(s.Message)
				all = append(all, i18n.New("challenge.arrival", "From", setup.Name(s.Peer), "To", setup.Name(s.Node), "Message", label))
			}
			for _, event := range events[n+1] {
				if event.ID == "model.outline.caused-by" { // The line before names the message already.
					event = event.Args[0].Message
				}
				all, withoutArrivals = append(all, event), append(withoutArrivals, event)
			}
		}
		if arrivals := len(all) - len(withoutArrivals); arrivals > maxListedArrivals {
			all = slices.Insert(withoutArrivals, 0, i18n.New("challenge.arrivals", "Count", arrivals))
		}
		played = append(played, PlayedMove{g.describe(t.step), all})
	}
	return played, nil
}

// numberByMoves returns a copy of the text m that counts in the student's moves instead of the
// model checker's steps. One move can cause several steps. Each step number in m is replaced by the
// number of the move that caused the step.
func (g *Game) numberByMoves(m i18n.Message) i18n.Message {
	m.Args = slices.Clone(m.Args)
	for i := range m.Args {
		arg := &m.Args[i]
		if arg.Message = g.numberByMoves(arg.Message); arg.Kind == i18n.StepArg {
			arg.Number = int64(sort.Search(len(g.turns), func(move int) bool { return int64(g.turns[move].stepsBefore) >= arg.Number }))
		}
	}
	return m
}

// scene returns the picture of the cluster at the current step of tree, the game's run in the
// debugger. It hides the messages that the challenge's rules never deliver, and shows the links
// between the nodes in Rules.Disconnected as cut.
func (g *Game) scene(tree *stepper.Tree) *stepper.Scene {
	rules, s := &g.Challenge.Rules, tree.Scene()
	s.Messages = slices.DeleteFunc(s.Messages, func(m stepper.SceneMessage) bool { return rules.withholds(m.Type, s.Name(m.From), s.Name(m.To)) })
	for _, link := range network.All(len(s.Nodes)) {
		if rules.withholds("", s.Nodes[link.From-1].Name, s.Nodes[link.To-1].Name) {
			s.Cut = append(s.Cut, link)
		}
	}
	return s
}

// describeScore says how many moves and hints the student has used in this puzzle, and compares the
// number of moves with the length of a shortest solution (par).
func (g *Game) describeScore() i18n.Message {
	id := "challenge.score.playing"
	if g.IsSolved() {
		if id = "challenge.score.solved"; len(g.turns) == g.Challenge.Par {
			id = "challenge.score.solved-at-par"
		}
	}
	score := i18n.New(id, "Count", len(g.turns), "Par", g.Challenge.Par)
	if g.Hints == 0 {
		return score
	}
	return i18n.Clauses(score, i18n.New("challenge.score.hints", "Count", g.Hints))
}

// describeLimits tells a student how many more moves the challenge allows, for each kind of move
// that it limits.
func (g *Game) describeLimits() i18n.Message {
	rules, played, drop := &g.Challenge.Rules, g.Submission().Moves, Drop
	if g.model.links == protocols.Stream {
		drop = Break
	}
	limits := map[MoveKind]int{Timeout: rules.Timeouts, Isolate: rules.Partitions, Crash: rules.Crashes, drop: rules.Drops}
	var parts []i18n.Message
	for _, kind := range slices.DeleteFunc(slices.Clone(moveOrder), func(kind MoveKind) bool { return limits[kind] == 0 }) {
		parts = append(parts, i18n.New("challenge.limit."+string(kind), "Count", limits[kind]-countMoves(played, kind)))
	}
	if parts == nil {
		return i18n.Message{}
	}
	return i18n.New("challenge.limits", "Limits", i18n.List(parts...))
}

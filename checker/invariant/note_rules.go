package invariant

import (
	"slices"

	"quorumlab/protocols"
)

// A bug seldom does harm that a client sees, but its first wrong step comes soon. The built-in protocols have observers
// for that (package steprule). Any other protocol gets the rules of this file for the notes that it emits. A rule may assume
// only what the documentation of its notes says, so that no correct protocol breaks it.

// noteRule says which protocols get a standard invariant without naming it.
type noteRule struct {
	name  string
	notes []protocols.NoteKind
	// impliedBy names an invariant that makes this one needless, or is "".
	impliedBy string
	// applies, if not nil, is a further condition.
	applies func(*protocols.Protocol) bool
}

var noteRules = []noteRule{
	{"one-leader-an-epoch", []protocols.NoteKind{protocols.Leading}, "election-safety", electsByQuorum},
	{"total-order", []protocols.NoteKind{protocols.Delivered}, "prefix", hasOneLog},
	{"promise", []protocols.NoteKind{protocols.Promised}, "", nil},
	{"p2c", []protocols.NoteKind{protocols.Promised, protocols.Proposed, protocols.Accepted}, "", hasFixedMajorities},
	{"one-vote-a-term", []protocols.NoteKind{protocols.Promised}, "", nil},
	{"elected-by-quorum", []protocols.NoteKind{protocols.Promised, protocols.Leading}, "", electsByQuorum},
	{"committed-by-quorum", []protocols.NoteKind{protocols.Accepted, protocols.Delivered}, "", hasOneLog},
	{"leader-keeps-committed", []protocols.NoteKind{protocols.Leading, protocols.Broadcast, protocols.Delivered}, "", hasOneLog},
	{"ac1", []protocols.NoteKind{protocols.Voted, protocols.Decided}, "", nil},
	{"ac2", []protocols.NoteKind{protocols.Voted, protocols.Decided}, "", nil},
	{"ac3", []protocols.NoteKind{protocols.TxnStarted, protocols.Voted, protocols.Decided}, "", nil},
	{"force-order", nil, "", claimsDurability},
}

func electsByQuorum(p *protocols.Protocol) bool { return !p.Lab.LeadsWithoutQuorum }

// hasFixedMajorities reports whether the quorums are the majorities of all servers.
func hasFixedMajorities(p *protocols.Protocol) bool {
	setsQuorums := slices.ContainsFunc(p.Parameters, func(p protocols.Parameter) bool { return p.Name == "q1" || p.Name == "faults" }) // See quorumSize.
	return !setsQuorums && p.Lab.CanProgress == nil && !p.SupportsLearners && !p.SupportsReconfigure && !p.Sharded
}

// hasOneLog reports whether the nodes apply the entries of one log, and for good.
func hasOneLog(p *protocols.Protocol) bool {
	return !p.Sharded && !slices.Contains(p.Notes(), protocols.Discarded)
}

func claimsDurability(p *protocols.Protocol) bool {
	return slices.ContainsFunc(p.Types.Values(), func(value any) bool {
		_, isClaim := value.(protocols.DurableClaim)
		return isClaim
	})
}

// NoteRuleNames returns the names of all invariants that NoteRules can return.
func NoteRuleNames() (names []string) {
	for _, rule := range noteRules {
		names = append(names, rule.name)
	}
	return names
}

// NoteRules returns the standard invariants that a protocol gets for its notes, apart from those that it names itself.
// A protocol declines a rule by naming it in Guarantees.Waived.
func NoteRules(p *protocols.Protocol) (rules []protocols.Invariant) {
	can := p.DefaultCapabilities()
	for _, rule := range noteRules {
		isNeedless := p.HasInvariant(rule.name) || p.HasInvariant(rule.impliedBy) || can.Waives(rule.name) || can.Waives("linearizable")
		if can.Emits(rule.notes...) && !isNeedless && (rule.applies == nil || rule.applies(p)) {
			rules = append(rules, protocols.Invariant{Name: rule.name})
		}
	}
	return rules
}

// NotesWithRules returns the kinds of note that some rule needs.
func NotesWithRules() (kinds []protocols.NoteKind) {
	for _, rule := range noteRules {
		kinds = append(kinds, rule.notes...)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

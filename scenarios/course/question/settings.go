package question

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// This file reads the lines of a question that set parameters of the protocol, such as "w: 2".

// DescribeSettings says which settings a question about a protocol may have. It is zero if there are none.
func DescribeSettings(p *protocols.Protocol) i18n.Message {
	if p.Lab.Blackboard.Settings == nil {
		return i18n.Message{}
	}
	return i18n.Lookup("question.settings."+p.Name, strings.Join(p.Lab.Blackboard.Settings, ", "))
}

// readSettings reads the settings, and refuses all unknown keys.
func (q *Question) readSettings(lines map[string]line) error {
	board := q.context.Board
	q.settings = protocols.ParseSettings(board.Parameters)
	for _, key := range sortedKeys(lines) {
		if slices.Contains(board.Settings, key) {
			q.settings[key] = strings.ToLower(lines[key].text)
		} else if !slices.Contains(keys, key) && !nodeKey.MatchString(key) {
			known := i18n.List(slices.Concat(keys, board.Settings)...)
			return lines[key].fail(i18n.New("question.error.key", "Text", key, "Keys", known))
		}
	}
	return nil
}

// configure completes and checks the settings, once the number of nodes is known.
func (q *Question) configure(lines map[string]line) error {
	c := &q.context
	if c.Board.Configure == nil {
		return nil
	}
	refuse := func(name string) error {
		return lines[name].fail(i18n.New("question.error.setting", "Name", name, "Value", q.settings[name], "Settings", DescribeSettings(&q.Protocol)))
	}
	c.Quorums = c.Board.Configure(q.settings, len(c.Names))
	for _, p := range q.Protocol.Parameters {
		value, isGiven := q.settings[p.Name]
		needsClock := p.TimingDependency[value] != "" // No time passes in a search.
		if !isGiven {
			q.settings[p.Name] = p.Default
		} else if needsClock || p.Choices != nil && !slices.Contains(p.Choices, value) {
			return refuse(p.Name)
		}
	}
	var nodes []protocols.Node
	for _, id := range q.ids {
		node, err := q.Protocol.New(q.nodeConfig(id))
		if invalid, ok := errors.AsType[*protocols.ParameterError](err); ok {
			if !slices.Contains(c.Board.Settings, invalid.Name) && len(invalid.With) > 0 {
				return refuse(invalid.With[0]) // The question can change only that one.
			}
			return refuse(invalid.Name)
		} else if err != nil {
			return err
		}
		nodes = append(nodes, node)
	}
	if c.Quorums.IsSloppy && c.Quorums.Replicas == len(nodes) {
		return lines["nodes"].fail(i18n.New("question.error.no-fallback"))
	}
	if guarantees := q.Protocol.Lab.Guarantees; guarantees != nil {
		c.IsLinearizable = !slices.Contains(guarantees(q.nodeConfig(1)).Waived, predicate.Linearizable)
	}
	var ok bool
	if q.key, ok = findKey(nodes[:c.Quorums.Replicas]); !ok {
		return lines["nodes"].fail(i18n.New("question.error.no-key"))
	}
	return nil
}

// nodeConfig returns the configuration of a node with the question's settings.
func (q *Question) nodeConfig(id protocols.NodeID) protocols.Config {
	return protocols.Config{Self: id, Nodes: slices.Clone(q.ids), Tick: tick, Parameters: maps.Clone(q.settings), Machine: kv.Factory(q.Protocol, nil)()}
}

// findKey returns the first of the keys x, x1, x2 and so on that all the given nodes replicate.
func findKey(replicas []protocols.Node) (key string, ok bool) {
	const attempts = 10_000
	key = "x"
	lacksKey := func(node protocols.Node) bool {
		shard, isSharded := protocols.As[protocols.ShardReplica](node)
		return isSharded && !shard.OwnsKey(key)
	}
	for i := range attempts {
		if !slices.ContainsFunc(replicas, lacksKey) {
			return key, true
		}
		key = "x" + strconv.Itoa(i+1)
	}
	return "", false
}

// listSettings returns the settings as a question would write them.
func (q *Question) listSettings() i18n.Message {
	var settings []string
	for _, name := range q.context.Board.Settings {
		settings = append(settings, name+": "+q.settings[name])
	}
	return i18n.List(settings...)
}

package admin

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// command has one command executed.
func (d *Door) command(r *request) (any, error) {
	var sent Command
	if err := decode(r.Body, &sent); err != nil {
		return nil, err
	}
	result, err := d.executeOne(r, sent)
	return resultOf(result), err
}

// executeOne has a command executed, here or by the service that serves clients instead of this door.
func (d *Door) executeOne(r *request, sent Command) (result kv.Result, err error) {
	command, err := sent.command()
	if err != nil {
		return result, err
	}
	if d.config.Execute == nil {
		if result, err = execute[kv.Result](d, r, string(command.Op), command); result.Error != "" {
			err = errors.New(result.Error)
		}
		return result, err
	}
	ctx, cancel, err := r.waiting()
	if err != nil {
		return result, err
	}
	defer cancel()
	return d.config.Execute(ctx, loginOf(r.Request), command)
}

// keyPath is the prefix of paths that end in a key.
const keyPath = "/v1/kv/"

// key reads, writes or deletes the key that the path ends in.
func (d *Door) key(r *request) (any, error) {
	command := Command{Op: kv.Get, Key: verbatim(strings.TrimPrefix(r.URL.Path, keyPath))}
	switch r.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodDelete:
		command.Op = kv.Delete
	case http.MethodPut:
		if err := decode(r.Body, &command.Value); err != nil {
			return nil, err
		}
		command.Op = kv.Put
	default:
		return nil, &Fault{Kind: "not-found", Done: "no", Message: "no " + r.Method + " of a key", Hint: "GET, PUT or DELETE"}
	}
	result, err := d.executeOne(r, command)
	switch {
	case err != nil:
		return nil, err
	case command.Op == kv.Get && !result.Found:
		return nil, &Fault{Kind: "not-found", Done: "no", Message: "the key has no value"}
	case command.Op == kv.Get:
		return ValueOf(result.Value), nil
	}
	return resultOf(result), nil
}

// transact has several commands executed as one.
func (d *Door) transact(r *request) (any, error) {
	var sent Transaction
	if err := decode(r.Body, &sent); err != nil {
		return nil, err
	}
	transaction, err := sent.transaction()
	if err != nil {
		return nil, err
	}
	done, err := execute[kv.TransactionResult](d, r, "transaction", transaction)
	return TransactionResult{Aborted: done.Aborted, Results: each(done.Results, resultOf), Error: done.Error}, err
}

func (d *Door) status(r *request) (any, error) {
	s := Status{Schema: 1, ID: d.config.ID, Cluster: d.config.Cluster, Protocol: d.config.Protocol, Connected: []protocols.NodeID{}}
	looked := r.node.Look(r.Context(), func(n protocols.Node, _ time.Duration) {
		s.Recovering = recovering(n)
		switch m := held(n).(type) {
		case *kv.KV:
			s.Keys = len(m.Values)
		case *tree.Tree:
			s.Revision, s.Keys = uint64(m.Zxid), m.Nodes.Count
		case *kv.Journal:
			s.Revision, s.Keys = m.Revision, m.Values.Count
			for _, key := range []string{sessionKey, secretKey} {
				if _, found := m.Values.Get(key); found {
					s.Keys--
				}
			}
		}
	})
	if !looked {
		return nil, stopped()
	}
	role := d.view.now()
	s.Role, s.Leading, s.Epoch, s.Members = role.name, role.leading, role.epoch, role.members
	s.DiskStall = d.DiskStall()
	for _, peer := range r.node.Stats().Peers {
		if peer.Connected {
			s.Connected = append(s.Connected, peer.ID)
		}
	}
	return s, nil
}

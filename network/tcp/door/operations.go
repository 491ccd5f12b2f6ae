package door

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/zookeeper/tree"
)

// command has one command executed.
func (d *Door) command(r *request) (any, error) {
	var sent Command
	if err := decode(r.Body, &sent); err != nil {
		return nil, err
	}
	command, err := sent.command()
	if err != nil {
		return nil, err
	}
	result, err := d.executeOne(r, command)
	return resultOf(result), err
}

// executeOne has a command executed, and returns its result.
func (d *Door) executeOne(r *request, command machine.Command) (machine.Result, error) {
	if d.config.Execute != nil {
		return d.executeElsewhere(r, command)
	}
	got, err := d.execute(r, string(command.Op), command)
	if err != nil {
		return machine.Result{}, err
	}
	result, ok := got.(machine.Result)
	if !ok {
		return result, fmt.Errorf("the node answers with a %T", got)
	}
	if result.Error != "" {
		return result, errors.New(result.Error)
	}
	return result, nil
}

// executeElsewhere runs a command on the service that serves clients instead of this door.
func (d *Door) executeElsewhere(r *request, command machine.Command) (machine.Result, error) {
	timeout, err := r.timeout()
	if err != nil {
		return machine.Result{}, err
	}
	r.patient()
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	login := ""
	if name, password, ok := r.BasicAuth(); ok {
		login = name + ":" + password
	}
	return d.config.Execute(ctx, login, command)
}

// keyPath is the prefix of paths that end in a key.
const keyPath = "/v1/kv/"

// key reads, writes or deletes the key that the path ends in.
func (d *Door) key(r *request) (any, error) {
	command := machine.Command{Op: machine.Get, Key: strings.TrimPrefix(r.URL.Path, keyPath)}
	switch r.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodDelete:
		command.Op = machine.Delete
	case http.MethodPut:
		var sent Value
		err := decode(r.Body, &sent)
		if err == nil {
			command.Value, err = sent.String()
		}
		if err != nil {
			return nil, err
		}
		command.Op = machine.Put
	default:
		return nil, &Fault{Kind: "not-found", Done: "no", Message: "no " + r.Method + " of a key", Hint: "GET, PUT or DELETE"}
	}
	if err := checkCommand(&command); err != nil {
		return nil, err
	}
	result, err := d.executeOne(r, command)
	switch {
	case err != nil:
		return nil, err
	case command.Op == machine.Get && !result.Found:
		return nil, &Fault{Kind: "not-found", Done: "no", Message: "the key has no value"}
	case command.Op == machine.Get:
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
	got, err := d.execute(r, "transaction", transaction)
	if err != nil {
		return nil, err
	}
	done, ok := got.(machine.TransactionResult)
	if !ok {
		return nil, fmt.Errorf("the node answers with a %T", got)
	}
	answer := TransactionResult{Aborted: done.Aborted, Error: done.Error}
	for _, result := range done.Results {
		answer.Results = append(answer.Results, resultOf(result))
	}
	return answer, nil
}

func (d *Door) status(r *request) (any, error) {
	s := Status{Schema: 1, ID: d.config.ID, Cluster: d.config.Cluster, Protocol: d.config.Protocol}
	looked := r.node.Look(r.Context(), func(n protocols.Node, _ time.Duration) {
		if d.config.Bare {
			if kv, ok := held(n).(*machine.KV); ok {
				s.Keys = len(kv.Values)
			}
			return
		}
		if copied, ok := held(n).(*tree.Tree); ok {
			s.Revision, s.Keys = uint64(copied.Zxid), copied.Nodes.Count
			return
		}
		journal := held(n).(*machine.Journal)
		s.Revision, s.Keys = journal.Revision, journal.Values.Count
		for _, key := range []string{sessionKey, secretKey} {
			if own(journal, key).Found {
				s.Keys--
			}
		}
	})
	if !looked {
		return nil, stopped()
	}
	role, members := d.view.now()
	s.Role, s.Leading, s.Epoch, s.Members = role.name, role.leading, role.epoch, members
	if d.config.Alarm != nil {
		s.Alarm = d.config.Alarm()
	}
	s.Connected = []protocols.NodeID{}
	for _, peer := range r.node.Stats().Peers {
		if peer.Connected {
			s.Connected = append(s.Connected, peer.ID)
		}
	}
	return s, nil
}

// own returns the value of one of the service's own keys.
func own(journal *machine.Journal, key string) machine.Result {
	result, _ := journal.Query(machine.Command{Op: machine.Get, Key: key})
	return result.(machine.Result)
}

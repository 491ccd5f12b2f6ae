package admin

import (
	"errors"
	"iter"
	"math"
	"net/http"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// Restored is the answer to PUT /backup: how many keys or znodes the backup has, and how many of
// them were written now.
type Restored struct {
	Count   int `json:"count"`
	Written int `json:"written"`
}

// restore writes a backup into a cluster through its log. The cluster may have the first
// parts of the backup, as an interruption would leave it, but nothing else.
func (d *Door) restore(r *request) (any, error) {
	if err := d.catchUp(r); err != nil {
		return nil, err
	}
	_, copied, err := d.copyOf(r, false)
	var done Restored
	switch m := copied.(type) {
	case *kv.Journal:
		done, err = d.restoreKeys(r, m)
	case *tree.Tree:
		done, err = d.restoreTree(r, m.Loaded)
	}
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Unknown() { // a part got no answer
		fault.Message, fault.Hint = "not all is restored: "+fault.Message, "send the same backup again: it goes on where this ended"
	}
	return done, err
}

// restoreKeys writes the keys that a journal lacks, in a session: so each part is written once.
func (d *Door) restoreKeys(r *request, journal *kv.Journal) (done Restored, err error) {
	client, err := d.open(r)
	if err != nil {
		return done, err
	}
	next, stop := iter.Pull(linesOf(journal))
	defer stop()
	line, there := next()
	request := uint64(0)
	_, done.Count, err = ReadBackup(r.Body, func(first Backup, part Part) error {
		defer r.next()
		if len(part.Znodes) > 0 {
			return wrongMachine("znodes", "keys")
		}
		puts := part.Puts
		for ; there && len(puts) > 0; puts = puts[1:] {
			if puts[0].Key != line.Key || puts[0].Value != line.text() {
				return full(otherKeys)
			}
			line, there = next()
		}
		if there || len(puts) == 0 {
			return nil
		}
		done.Written += len(puts)
		if request++; request == 1 && first.Clients != "" { // no client gets a number that one of the other cluster has
			puts = append(puts, kv.Command{Op: kv.Add, Key: sessionKey, Value: first.Clients.String()})
		}
		result, err := d.ask(r, "restore", client, request, kv.Transaction{Commands: puts})
		if err == nil && result.(kv.TransactionResult).Aborted { // whoever asks again learns who it was
			return busy("somebody else writes to the cluster, or an earlier attempt still does")
		}
		return err
	})
	if err == nil && there {
		err = full(otherKeys)
	}
	if err == nil && done.Written > 0 {
		_, err = d.ask(r, "mark", 0, d.request.Add(1), d.markCommand(restoreMarkPrefix+d.newMark()))
	}
	return done, err
}

// restoreTree writes the parts that a tree lacks. It accepts no clients until it has all.
func (d *Door) restoreTree(r *request, there tree.Loaded) (done Restored, err error) {
	var load tree.Load
	_, done.Count, err = ReadBackup(r.Body, func(first Backup, part Part) error {
		defer r.next()
		if len(part.Puts) > 0 {
			return wrongMachine("keys", "znodes")
		}
		if load.Part++; load.Part == 1 {
			load.Backup, load.Time = part.SHA256[:32], first.Time.UnixMilli()
			load.Zxid = int64(min(first.Revision, math.MaxInt64))
		}
		if load.Backup == there.Backup && load.Part <= there.Parts {
			return nil
		}
		load.Nodes, load.Last = part.Znodes, part.Last
		done.Written += len(part.Znodes)
		result, err := d.ask(r, "load", 0, d.request.Add(1), load)
		if loaded, _ := result.(tree.Loaded); loaded.Error == tree.Full {
			return full(loaded.Error)
		} else if loaded.Error != "" {
			return errors.New(loaded.Error)
		}
		return err
	})
	return done, err
}

const otherKeys = "the cluster has keys that are not from this backup"

// full is the error for a cluster that holds other data.
func full(why string) error {
	return &Fault{Kind: protocols.Conflict, Done: "no", Message: why, Hint: "restore it into a new cluster, which clients do not know yet"}
}

func wrongMachine(has, keeps string) error {
	return &Fault{Kind: "bad-request", Done: "no", Message: "the backup has " + has + ", and this cluster keeps " + keeps, Hint: "`cluster up --protocol` decides what a new cluster keeps"}
}

// next gives the request time for its next part.
func (r *request) next() {
	http.NewResponseController(r.w).SetReadDeadline(time.Now().Add(bodyWithin)) // not every writer has one
}

package offline

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols/zookeeper/tree"
)

// A Change is what one operation has done to one znode.
type Change struct {
	// Position is that of the operation.
	Position
	// Kind is created, deleted, written or acl.
	Kind string `json:"kind"`
	// Path is the znode's path.
	Path string `json:"path"`
	// IsEphemeral is true if a client has created or deleted a znode that is known to be ephemeral.
	IsEphemeral bool `json:"ephemeral,omitempty"`
	// Cause is "" for a client's request. Otherwise it is "session closed", "session expired", "container or TTL", "reconfig" or "restore".
	Cause string `json:"cause,omitempty"`
	// Session is the session that has asked for the change or has ended, or 0.
	Session int64 `json:"session,omitempty"`
	// Who holds that session's identities as SCHEME:NAME, among them its IP address, and without the hashes of passwords.
	Who []string `json:"who,omitempty"`
	// former is the znode that has been deleted, as it was just before. It is zero if a session's end has deleted it.
	former tree.Znode
	// growth is what the change has added to tree.Tree.Bytes, unless it is a deletion.
	growth int64
}

// changeKinds holds the names of the changes that are reported. That of a parent's children follows from the others.
var changeKinds = map[tree.ChangeKind]string{tree.Created: "created", tree.Deleted: "deleted", tree.DataChanged: "written"}

var causes = map[tree.Op]string{
	tree.CloseSession: "session closed", tree.ExpireSession: "session expired", tree.DeleteContainer: "container or TTL", tree.Reconfigure: "reconfig",
}

// executeAndReport executes a batch, and passes its changes to r.onChange.
func (r *replay) executeAndReport(batch tree.BudgetedBatch) {
	// A client may log in, write and leave within one batch, so the tree has its identities neither before nor after that.
	identities := map[int64][]tree.Identity{}
	r.deleted, r.written = map[string]tree.Znode{}, map[string]tree.Znode{}
	for i := range batch.Entries {
		e := &batch.Entries[i]
		for _, o := range append([]tree.Operation{e.Operation}, e.Operation.Parts...) {
			if o.Op == tree.Delete || o.Op == tree.DeleteContainer {
				r.deleted[o.Path], _ = r.tree.Znode(o.Path)
			} else if o.Op == tree.SetData || o.Op == tree.SetACL {
				r.written[o.Path], _ = r.tree.Znode(o.Path)
			}
		}
		id := cmp.Or(e.Session, e.Operation.Session)
		identities[id] = r.tree.Sessions[id].Identities
	}
	entries := batch.Entries
	for _, outcome := range r.tree.Execute(batch, nil) {
		at := slices.IndexFunc(entries, func(e tree.Entry) bool {
			return e.Session == outcome.Session && e.Attachment == outcome.Attachment && e.Number == outcome.Number
		})
		operation := &entries[at].Operation
		if entries = entries[at+1:]; outcome.Needs > 0 || outcome.Result.Failed() {
			continue
		}
		outcome.Session = cmp.Or(outcome.Session, operation.Session)
		growths := r.measureWrites(operation, &outcome)
		switch operation.Op {
		case tree.CreateSession, tree.ReopenSession:
			identities[outcome.Result.Session] = operation.Identities
		case tree.Authenticate:
			identities[outcome.Session], _ = tree.AddIdentities(identities[outcome.Session], operation.Identities)
		case tree.SetACL:
			change := newChange(&outcome, r.tree.Time, "acl", operation.Path, identities[outcome.Session])
			change.growth = growths[0]
			r.onChange(change)
		}
		r.report(&outcome, r.tree.Time, causes[operation.Op], identities[outcome.Session], growths)
		r.followWrites(operation, &outcome)
	}
}

// measureWrites returns the bytes that each write of a successful operation has added, in order. It leaves out deletions.
func (r *replay) measureWrites(operation *tree.Operation, outcome *tree.Outcome) (growths []int64) {
	results := append([]tree.Result{outcome.Result}, outcome.Result.Parts...)
	for i, o := range append([]tree.Operation{*operation}, operation.Parts...) {
		z := r.written[o.Path]
		before := z.QuotaBytes()
		switch o.Op {
		case tree.SetData:
			z.Data = o.Data
		case tree.SetACL:
			stored, _ := r.tree.Znode(o.Path) // It has the identities in place of the scheme auth.
			z.ACL = stored.ACL
		case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
			o.Path = results[i].Path
			z, _ = r.tree.Znode(o.Path)
			z.Data, before = o.Data, 0
		default:
			continue
		}
		r.written[o.Path] = z
		growths = append(growths, z.QuotaBytes()-before)
	}
	return growths
}

// followWrites updates r.deleted for a successful operation on a znode which its own batch goes on to delete.
func (r *replay) followWrites(operation *tree.Operation, outcome *tree.Outcome) {
	results := append([]tree.Result{outcome.Result}, outcome.Result.Parts...)
	for i, o := range append([]tree.Operation{*operation}, operation.Parts...) {
		zxid, millis := outcome.Zxid, r.tree.Time
		if z, isDeleted := r.deleted[o.Path]; isDeleted && o.Op == tree.SetData {
			z.Data, z.NoData, z.Mzxid, z.Mtime, z.Version = o.Data, o.NoData, zxid, millis, z.Version+1
			r.deleted[o.Path] = z
		} else if created := results[min(i, len(results)-1)].Path; hasKey(r.deleted, created) && len(o.ACL) > 0 && o.Op != tree.SetACL {
			z = tree.Znode{Path: created, Data: o.Data, NoData: o.NoData, ACL: o.ACL, Czxid: zxid, Mzxid: zxid, Pzxid: zxid, Ctime: millis, Mtime: millis}
			if o.Flags == tree.Ephemeral || o.Flags == tree.EphemeralSequential {
				z.Session = outcome.Session
			}
			r.deleted[created] = z
		}
	}
}

func hasKey(znodes map[string]tree.Znode, path string) bool {
	_, has := znodes[path]
	return has
}

// report passes the changes of an outcome to r.onChange, if that is set. millis is their Unix time. growths is
// the result of measureWrites, or nil for an undo.
func (r *replay) report(outcome *tree.Outcome, millis int64, cause string, identities []tree.Identity, growths []int64) {
	for _, applied := range outcome.Changes {
		if kind := changeKinds[applied.Kind]; kind != "" && r.onChange != nil {
			change := newChange(outcome, millis, kind, applied.Path, identities)
			change.Cause = cause
			if applied.Kind != tree.Deleted && len(growths) > 0 {
				change.growth, growths = growths[0], growths[1:]
			}
			switch former := r.deleted[change.Path]; applied.Kind {
			case tree.Created:
				z, _ := r.tree.Znode(change.Path)
				change.IsEphemeral = z.Session != 0
				if outcome.Session == 0 {
					change.growth = z.QuotaBytes()
				}
			case tree.Deleted:
				change.former, change.IsEphemeral = former, former.Session != 0
			}
			r.onChange(change)
		}
	}
}

func newChange(outcome *tree.Outcome, millis int64, kind, path string, identities []tree.Identity) Change {
	change := Change{Position: Position{outcome.Zxid, time.UnixMilli(millis).UTC()}, Kind: kind, Path: path, Session: outcome.Session}
	for _, identity := range identities {
		change.Who = append(change.Who, identity.Scheme+":"+identity.User())
	}
	return change
}

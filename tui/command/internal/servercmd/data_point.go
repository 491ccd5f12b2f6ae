package servercmd

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"quorumlab/network/server/offline"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// deletionSuffix matches what names a deletion after a folder: the path of a subtree, and perhaps the zxid at which it began.
var deletionSuffix = regexp.MustCompile(`(?s)^@before:(?:(0x[[:xdigit:]]+):)?(/.*)$`)

// parseSource splits an argument SOURCE into a name and a point, which is zero for a deletion. Names and the paths of znodes may have an @ too.
func parseSource(source string) (name string, point offline.Point, err error) {
	var names []string
	if _, err := os.Stat(source); err == nil || !strings.Contains(source, "@") {
		names = append(names, source)
	}
	problem := cli.UsageError("only a server's dataDir has a history", "%s does not exist, and has no folder before an @", source)
	for at := range len(source) {
		if source[at] != '@' || !isFolder(source[:at]) {
			continue
		}
		if parsed, err := offline.ParsePoint(source[at+1:]); err == nil || deletionSuffix.MatchString(source[at:]) {
			names, point = append(names, source[:at]), parsed
		} else {
			problem = err
		}
	}
	if len(names) == 0 {
		return "", point, problem
	} else if len(names) > 1 {
		return "", point, cli.UsageError("rename one of them", "%s is ambiguous, because both %s and %s exist", source, names[0], names[1])
	}
	return names[0], point, nil
}

// stateBeforeDeletion returns the state before a deletion of the subtree at root, in the folder with the given name: the one that
// began at zxid, or the last if that is "". If it is not certain which that is, the error lists the candidates.
func (f *dataFlags) stateBeforeDeletion(ctx context.Context, folder *offline.Folder, name, zxid, root string) (none offline.State, _ error) {
	if !tree.ValidPath(root) {
		return none, cli.UsageError("for example /app/config", "%q is not the path of a znode", root)
	}
	candidates, isCertain, err := folder.FindDeletion(ctx, root)
	if err != nil {
		return none, err
	}
	point, _ := offline.ParsePoint(zxid)
	if named := slices.IndexFunc(candidates, func(d *offline.Deletion) bool { return d.First.Zxid == point.Zxid }); named >= 0 {
		candidates, isCertain = candidates[named:named+1], true
	} else if zxid != "" {
		isCertain = false
	}
	if isCertain {
		f.Hint("the deletion of %s is:%s", root, describeDeletions(candidates[:1]))
		if len(candidates) > 1 {
			f.Hint("these look like the work on a queue, and are taken as intended:%s", describeDeletions(candidates[1:]))
		}
		return folder.StateBefore(ctx, candidates[0], root)
	}
	if len(candidates) == 0 {
		return none, Failure(fmt.Errorf("no client has deleted %s within the history of %s\n"+
			"  hint: write %[2]s@before:ZXID with the zxid of the first wrong change; quorumlab data log lists all changes", root, name))
	}
	problem := "it is not certain which deletion is meant"
	if zxid != "" {
		problem = fmt.Sprintf("none of the deletions that may be meant began at %s", zxid)
	}
	return none, Failure(fmt.Errorf("%s:%s\n  hint: name one by its first zxid, as in %s@before:%#x:%s, and undo each wrong one",
		problem, describeDeletions(candidates), name, candidates[0].First.Zxid, root))
}

func describeDeletions(all []*offline.Deletion) (text string) {
	const shownMax = 10
	for i, d := range all {
		if i == shownMax {
			return text + fmt.Sprintf("\n    and %d more", len(all)-i)
		}
		text += fmt.Sprintf("\n    %s\n      from there to %s at %#x: %s", describeChange(&d.First), quoteIfOdd(d.Last.Path), d.Last.Zxid, cli.Plural(d.Znodes, "znode"))
		if d.Newer > 0 {
			text += fmt.Sprintf(", and %d created meanwhile", d.Newer)
		}
		if d.IsRoutine() {
			text += ", like the consumer of a queue"
		}
		if d.MayBeIncomplete {
			text += "\n      The history lacks a part in which it may have begun or been repeated. Prefer another server's folder, or a backup."
		}
	}
	return text
}

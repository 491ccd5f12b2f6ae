package servercmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"quorumlab/network/server/offline"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// parseSource splits an argument SOURCE into a name and a point, which is zero for @before:/PATH. Names and the paths of znodes may have an @ too.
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
		if parsed, err := offline.ParsePoint(source[at+1:]); err == nil || strings.HasPrefix(source[at:], "@before:/") {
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

// stateBeforeDeletion returns the state before the last deletion of the subtree at root, in the folder with the given name.
// If it is not certain which that is, the error lists the candidates.
func (f *dataFlags) stateBeforeDeletion(ctx context.Context, folder *offline.Folder, name, root string) (none offline.State, _ error) {
	if !tree.ValidPath(root) {
		return none, cli.UsageError("for example /app/config", "%q is not the path of a znode", root)
	}
	candidates, isCertain, err := folder.FindDeletion(ctx, root)
	if err != nil {
		return none, err
	}
	if isCertain {
		f.Hint("the deletion of %s is:%s", root, describeDeletions(candidates[:1]))
		if len(candidates) > 1 {
			f.Hint("these look like the work on a queue, and are taken as intended:%s", describeDeletions(candidates[1:]))
		}
		return folder.StateBefore(ctx, candidates[0], root)
	}
	problem := "it is not certain which deletion is meant:"
	if len(candidates) == 0 {
		problem = fmt.Sprintf("no client has deleted %s within the history of %s", root, name)
	}
	return none, Failure(fmt.Errorf("%s%s\n  hint: write %s@before:ZXID with the zxid of the first wrong change; quorumlab data log lists all changes",
		problem, describeDeletions(candidates), name))
}

func describeDeletions(all []*offline.Deletion) (text string) {
	const shownMax = 10
	for i, d := range all {
		if i == shownMax {
			return text + fmt.Sprintf("\n    and %d more", len(all)-i)
		}
		text += fmt.Sprintf("\n    %s\n      from there to %s at %#x: %s", describeChange(&d.First), quoteIfOdd(d.Last.Path), d.Last.Zxid, cli.Plural(d.Znodes, "znode"))
		if d.Newer > 0 {
			text += ", and " + cli.Plural(d.Newer, "newer one")
		}
		if d.MayBeIncomplete {
			text += "\n      The history lacks a part in which it may have begun or been repeated. Prefer another server's folder, or a backup."
		}
	}
	return text
}

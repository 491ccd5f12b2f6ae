package historyfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/hint"
)

// mutex is the name of Knossos's model of a lock. Unlike the model lock, it has no owner: any
// process may release it.
const mutex = "mutex"

// ModelNames returns the names that [ModelNamed] accepts, in alphabetical order.
func ModelNames() []string {
	names := []string{"cas-register", "list-append", mutex, "set-full"}
	for _, m := range history.Models() {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ModelNamed returns the model with the given name, which is one of history.Models or the name that
// elle-cli has for it. The error says if the name is that of a model which cannot be checked.
func ModelNamed(name string) (history.Model, error) {
	all := history.Models()
	if at := slices.IndexFunc(all, func(m history.Model) bool { return m.Name == name }); at >= 0 {
		return all[at], nil
	}
	switch name {
	case "list-append":
		return history.ListAppend(), nil
	case "set-full":
		return ModelNamed("set")
	case "cas-register": // Jepsen's tests use this model for each of many independent keys.
		model, err := ModelNamed("cas")
		model.Name, model.MultiKey = name, true
		return model, err
	case mutex:
		model, err := ModelNamed("lock")
		model.Name = name
		return model, err
	case "long-fork":
		return history.Model{}, fmt.Errorf("the model %q is not supported; long forks violate snapshot isolation, which the model rw-register checks", name)
	case "comments", "sequential", "multi-register":
		return history.Model{}, fmt.Errorf("the model %q is not supported, and no other model checks the same", name)
	}
	return history.Model{}, fmt.Errorf("no model %q; %s", name, hint.For(name, ModelNames()))
}

// mergeSessions puts all operations into one session, so that whoever releases a lock counts as
// its holder. Explanations still tell the processes apart, as P0, P1 and so on.
func mergeSessions(ops history.History) {
	for i := range ops {
		ops[i].Client, ops[i].Session = cmp.Or(ops[i].Client, "P"+strconv.FormatUint(ops[i].Session, 10)), 0
	}
}

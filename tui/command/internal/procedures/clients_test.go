//go:build unix

package procedures

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
)

const requestTimeout = 3 * time.Second

// A transfer writes the same value to a name with debit in it, and to that with credit. They are on different shards.
const debit, credit = "debit", "revenue"

// clients are the users of one kind of cluster.
type clients interface {
	// fill writes the first data, with some large values, which make a backup span several parts.
	fill(largeCount int)
	// work makes one request of an application. If onlyAdds is true, it deletes nothing and changes no ACL.
	work(onlyAdds bool)
	// intrude writes to a new cluster, and deletes that again if isDeleted is true.
	intrude(isDeleted bool)
	// read returns the whole state. While others write, that need not be of one instant.
	read() (state, error)
	// findConstants reports whether a client finds each of two values that nobody ever changes. It reads them in turn.
	findConstants() (found []bool)
	// trespass reports whether a client without a login could read or change protected data.
	trespass() bool
	// rest is called whenever the cluster serves and no client works.
	rest()
	close()
}

func (r *run) newValue() string { return fmt.Sprintf("v%06d", r.serial.Add(1)) }

func (r *run) newLargeValue() string { return r.newValue() + strings.Repeat(".", 70<<10) }

// meanwhile calls each function again and again until stop is called. The pauses grow, so that a long outage is cheap.
func (r *run) meanwhile(functions ...func()) (stop func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	var group sync.WaitGroup
	for _, f := range functions {
		group.Go(func() {
			for began := time.Now(); tcp.Sleep(ctx, r.upTo(8*time.Millisecond+time.Since(began)/3)); {
				f()
			}
		})
	}
	stop = func() {
		cancel()
		group.Wait()
	}
	r.cleanups = append(r.cleanups, stop)
	return stop
}

// startClients starts two clients of the application, and one without a login.
func (r *run) startClients(onlyAdds bool) (stop func()) {
	work := func() { r.clients.work(onlyAdds) }
	return r.meanwhile(work, work, func() {
		if r.random.IntN(4) == 0 && r.clients.trespass() {
			r.report("less protected: a client without a login has got at protected data")
		}
	})
}

// A store is a cluster of keys.
type store interface {
	// write makes all changes or none.
	write(changes state) outcome
	read() (state, error)
	trespass() bool
}

// keyClients are the clients of a store.
type keyClients struct {
	store
	*run
}

const settingCount, transferCount, largeMax = 9, 2, 8

// keyName spreads the keys of one kind over the shards.
func keyName(kind string, number int) string {
	return fmt.Sprintf("%c-%s-%d", "akz"[number%3], kind, number)
}

// constantKeys are the first and the last key of a backup.
var constantKeys = []string{"a-a", "z-z"}

func allKeys() []string {
	keys := slices.Clone(constantKeys)
	for i := range settingCount {
		keys = append(keys, keyName("setting", i))
	}
	for i := range transferCount {
		keys = append(keys, fmt.Sprint(debit, i), fmt.Sprint(credit, i))
	}
	for i := range largeMax {
		keys = append(keys, keyName("large", i))
	}
	return keys
}

func (k keyClients) change(changes state) outcome {
	return k.ledger.record(changes, func() outcome { return k.write(changes) })
}

func (k keyClients) fill(largeCount int) {
	values := state{constantKeys[0]: k.newValue(), constantKeys[1]: k.newValue()}
	for i := range largeCount {
		values[keyName("large", i)] = k.newLargeValue()
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		k.await("a write fails", func() bool { return k.change(state{key: values[key]}) == acknowledged })
	}
}

func (k keyClients) work(onlyAdds bool) {
	setting, transfer, value := keyName("setting", k.random.IntN(settingCount)), k.random.IntN(transferCount), k.newValue()
	switch choice := k.random.IntN(4); {
	case choice == 0:
		k.change(state{fmt.Sprint(debit, transfer): value, fmt.Sprint(credit, transfer): value})
	case choice == 1 && !onlyAdds:
		k.change(state{setting: ""})
	default:
		k.change(state{setting: value})
	}
}

func (k keyClients) intrude(isDeleted bool) {
	key := keyName("setting", k.random.IntN(settingCount))
	if k.change(state{key: k.newValue()}); isDeleted {
		k.change(state{key: ""})
	}
}

func (k keyClients) findConstants() []bool {
	whole, err := k.read()
	if err != nil {
		return nil
	}
	first, last := whole[constantKeys[0]] != "", whole[constantKeys[1]] != ""
	return []bool{first || last, first && last} // A store reads at one instant.
}

func (keyClients) rest()  {}
func (keyClients) close() {}

// httpStore is a cluster of servers that keep keys.
type httpStore struct{ *run }

func (s httpStore) execute(ctx context.Context, commands []kv.Command) ([]kv.Result, error) {
	client := adminapi.NewCommandClient(s.addresses(clientPort)[:1], adminapi.RetryOptions{SingleRound: true, AttemptTimeout: requestTimeout})
	answer, err := client.Do(ctx, kv.Transaction{Commands: commands})
	done, _ := answer.(kv.TransactionResult)
	if err == nil && (done.Aborted || done.Error != "") {
		err = errors.New("aborted: " + done.Error)
	}
	return done.Results, err
}

func (s httpStore) write(changes state) outcome {
	var commands []kv.Command
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		command := kv.Command{Op: kv.Put, Key: key, Value: changes[key]}
		if command.Value == "" {
			command.Op = kv.Delete
		}
		commands = append(commands, command)
	}
	_, err := s.execute(s.ctx, commands)
	if errors.Is(err, tcp.ErrUnknown) {
		return unknown
	} else if err != nil {
		return refused
	}
	return acknowledged
}

func (s httpStore) read() (state, error) {
	var commands []kv.Command
	for _, key := range allKeys() {
		commands = append(commands, kv.Command{Op: kv.Get, Key: key})
	}
	results, err := s.execute(s.ctx, commands)
	whole := state{}
	for i, result := range results {
		if result.Found {
			whole[commands[i].Key] = result.Value
		}
	}
	return whole, err
}

func (s httpStore) trespass() bool {
	_, err := s.execute(context.Background(), []kv.Command{{Op: kv.Get, Key: constantKeys[0]}})
	return err == nil
}

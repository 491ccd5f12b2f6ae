package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/offline"
	"quorumlab/network/wal"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/zookeeper/tree"
)

// A ledger runs a cluster, and records what its clients were told.
type ledger struct {
	*testCluster
	random  *rand.Rand
	servers []*testServer
	session net.Conn
	// states holds the data after each acknowledged write, and written the key of that write.
	states  []map[string]string
	written []string
	// backups holds the backups, by the index of their state.
	backups    map[int]string
	isRestored bool
}

func (l *ledger) startCluster(protocol, settings string) {
	l.servers, l.session = nil, nil
	for id := range 3 {
		s := l.add(id+1, protocol, settings, 1, 2, 3)
		l.must(os.RemoveAll(s.data))
		l.servers = append(l.servers, s.launch(WithLogOutput(io.Discard)))
	}
	virtualtime.Sleep(10 * time.Second)
}

func (l *ledger) stopCluster() {
	virtualtime.Sleep(time.Second) // The followers catch up.
	for _, s := range l.servers {
		l.must(s.stop())
	}
}

func (l *ledger) backUp() string {
	backup, isOK := strings.CutPrefix(l.servers[l.random.IntN(3)].call("GET /backup", ""), "200 OK ")
	if !isOK {
		l.Fatal(backup)
	}
	l.backups[len(l.states)-1] = backup
	return backup
}

// write puts, appends to or deletes one of a few keys.
func (l *ledger) write() {
	state := maps.Clone(l.states[len(l.states)-1])
	key, value, op := fmt.Sprintf("%c-key", "abciklxyz"[l.random.IntN(9)]), fmt.Sprint("value-", len(l.states)), "put"
	old, exists := state[key]
	state[key] = value
	if choice := l.random.IntN(4); exists && choice == 0 {
		op = "delete"
		delete(state, key)
	} else if exists && choice == 1 && l.servers[0].protocol.Name != "zookeeper" {
		op, state[key] = "append", old+" "+value
	}
	l.states, l.written = append(l.states, state), append(l.written, key)
	if l.servers[0].protocol.Name == "zookeeper" {
		l.writeZnode(op, "/"+key, value, exists)
		return
	}
	body := fmt.Sprintf(`{"op":%q,"key":%q,"value":%q}`, op, key, value)
	if op == "delete" {
		body = fmt.Sprintf(`{"op":"delete","key":%q}`, key)
	}
	l.wantText(l.servers[l.random.IntN(3)].call("POST /v1/command", body), "200 OK")
}

func (l *ledger) writeZnode(op, path, data string, exists bool) {
	if l.session == nil || l.random.IntN(8) == 0 {
		l.session = l.servers[l.random.IntN(3)].wantSession(true)
	}
	fields := []any{1, int(tree.Create), path, data, 1, 31, "world", "anyone", 0}
	if op == "delete" {
		fields = []any{1, int(tree.Delete), path, -1}
	} else if exists {
		fields = []any{1, int(tree.SetData), path, data, -1}
	}
	var request []byte
	for _, field := range fields {
		text, _ := field.(string)
		number, _ := field.(int)
		request = append(binary.BigEndian.AppendUint32(request, uint32(number+len(text))), text...)
	}
	l.session.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(request))), request...))
	if reply := readPacket(l.session); len(reply) < 16 || binary.BigEndian.Uint32(reply[12:]) != 0 {
		l.Fatalf("%s %s: %x", op, path, reply)
	}
}

// damage changes a random byte of the folder's files, and returns the file's name and a function that undoes that.
func (l *ledger) damage(folder string) (place string, undo func()) {
	for {
		names, _ := filepath.Glob(folder + []string{"/*", "/log-*[^d]", "/log-*", "/snapshot-*"}[l.random.IntN(4)])
		if len(names) == 0 {
			continue
		}
		name := names[l.random.IntN(len(names))]
		content, _ := os.ReadFile(name)
		used := bytes.TrimRight(content, "\x00")
		if len(used) == 0 {
			continue
		}
		at := l.random.IntN(len(used))
		for used[at] == 0 && l.random.IntN(200) > 0 { // Most zeros are padding.
			at = l.random.IntN(len(used))
		}
		set := func(b byte) {
			file, err := os.OpenFile(name, os.O_WRONLY, 0)
			l.must(err)
			_, err = file.WriteAt([]byte{b}, int64(at))
			l.must(err)
			l.must(file.Close())
		}
		set(used[at] ^ byte(1+l.random.IntN(255)))
		return fmt.Sprint(filepath.Base(name), " at ", at), func() { set(used[at]) }
	}
}

// rescue does what the command `data backup` does, and reads the result.
func rescue(servers []*testServer, backup string) (values map[string]string, result offline.State, err error) {
	var states []offline.State
	for _, s := range servers {
		state, err := offline.ReadStopped(s.data, "", catalog.All().Lookup)
		if errors.Is(err, wal.ErrNoData) && len(states) > 0 {
			continue
		} else if err != nil {
			return nil, result, err
		}
		states = append(states, state)
	}
	if backup != "" {
		state, _ := offline.ReadBackup(strings.NewReader(backup))
		states = append(states, state)
	}
	var file bytes.Buffer
	if result, err = offline.Combine(states, func(uint64) string { return "" }); err != nil {
		return nil, result, err
	} else if err := result.WriteBackup(&file); err != nil {
		return nil, result, err
	}
	saved, err := offline.ReadBackup(&file)
	if values = map[string]string{}; err == nil && saved.Tree == nil {
		values = maps.Collect(adminapi.ClientKeys(saved.Keys))
	} else if err == nil {
		for z := range saved.Tree.Znodes() {
			if z.Path != "/" && !tree.IsInSubtree(z.Path, "/zookeeper") {
				values[z.Path[1:]] = z.Data
			}
		}
	}
	return values, result, err
}

// checkRescue damages one byte, loses some nodes, and compares a rescue with the ledger. It reports whether that was complete.
func (l *ledger) checkRescue() (isComplete bool) {
	l.random.Shuffle(3, func(i, j int) { l.servers[i], l.servers[j] = l.servers[j], l.servers[i] })
	isSharded, left := l.servers[0].protocol.Sharded, l.servers[:1+l.random.IntN(3)/2]
	if isSharded {
		left = l.servers[:4-len(left)]
	}
	file, undo := l.damage(left[0].data)
	defer undo()
	since := slices.Sorted(maps.Keys(l.backups))[l.random.IntN(len(l.backups))]
	got, result, err := rescue(left, l.backups[since])
	h := result.Header
	where := fmt.Sprintf("with %d folders, damage in %s of %s, and the backup after write %d", len(left), file, left[0].host, since)
	if err != nil || len(result.InDoubt) > 0 {
		l.Errorf("%s: %v, in doubt: %v", where, err, result.InDoubt)
		return false
	}
	want := l.states[len(l.states)-1]
	isComplete = !h.Damaged && !h.Unverified && h.Missing+h.LeftOut+len(h.LostShards) == 0
	hasOldSnapshots := h.Protocol == "zookeeper" && strings.HasPrefix(file, "snapshot-")
	isAllSaved := since == len(l.states)-1 || !isSharded && len(left) > 1 || hasOldSnapshots
	if (isComplete || isAllSaved) && !maps.Equal(got, want) || isComplete && len(result.Doubts) > 0 {
		l.Errorf("%s: got %q, want %q; %+v %v", where, got, want, h, result.Doubts)
	}
	if l.isRestored && len(h.Ancestors) != 1 {
		l.Errorf("%s: the ancestors are %v", where, h.Ancestors)
	}
	var unnamed []string
	for _, key := range slices.Compact(slices.Sorted(slices.Values(l.written))) {
		if got[key] != want[key] && !slices.ContainsFunc(result.Doubts, func(d offline.Doubt) bool { return strings.TrimPrefix(d.Key, "/") == key }) {
			unnamed = append(unnamed, key)
		}
		if !slices.Contains(l.written[since:], key) && got[key] != want[key] && (!h.Unverified || slices.Contains(unnamed, key)) {
			l.Errorf("%s: %s is %q, although the backup is right with %q; %+v", where, key, got[key], want[key], h)
		}
	}
	// Nothing may show which key an unreadable record was about.
	if strings.HasPrefix(file, "log-") && len(h.LostShards) == 0 && len(unnamed) > 1 {
		l.Errorf("%s: %v are wrong and not named; got %q, want %q; %+v", where, unnamed, got, want, h)
	}
	return isComplete
}

func TestRescueAgreesWithTheLedger(t *testing.T) {
	for protocol, parameters := range map[string]string{
		"zookeeper": "snapCount: %d, commitLogCount: 2", "zab": "snapCount: %d, commitLogCount: 2", "raft": "snapshot: %d, retain: 2", "paxos": "snapshot: %d, retain: 2",
		"twopc": "snapshot_every: %d, ranges: 'h,p'", "paxoscommit": "snapshot_every: %d, ranges: 'h,p'",
	} {
		for seed := range uint64(effort.Of(4, 4, 8)) {
			t.Run(fmt.Sprint(protocol, "/", seed), func(t *testing.T) {
				withCluster(t, func(c *testCluster) {
					l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(seed, 0)), states: []map[string]string{{}}, backups: map[int]string{}}
					settings := "parameters: {" + fmt.Sprintf(parameters, []int{12, 1000}[seed%2]) + "}"
					older := &testServer{data: filepath.Join(t.TempDir(), "older")}
					l.startCluster(protocol, settings)
					unrelated := l.backUp()
					l.stopCluster()
					l.startCluster(protocol, settings)
					clear(l.backups)
					for i := 1; i <= 45; i++ {
						if l.write(); i%15 == 0 || l.random.IntN(20) == 0 {
							backup := l.backUp()
							if seed%4 > 1 && i > 20 && i < 45 && !l.isRestored {
								l.stopCluster()
								l.startCluster(protocol, settings)
								l.wantText(l.servers[0].call("PUT /backup", backup), "200 OK")
								l.backups, l.isRestored = map[int]string{i: backup}, true
								virtualtime.Sleep(time.Second) // A follower may not have applied the restore yet.
							}
						}
						if i == 37 {
							virtualtime.Sleep(time.Second) // A snapshot may be in progress.
							l.must(os.CopyFS(older.data, os.DirFS(l.servers[0].data)))
						}
					}
					l.stopCluster()
					if got, _, err := rescue([]*testServer{older}, l.backups[45]); err != nil || !maps.Equal(got, l.states[45]) {
						t.Errorf("a folder that is older than the backup gives %q, want %q; %v", got, l.states[45], err)
					}
					if got, result, err := rescue(l.servers, unrelated); err != nil || !maps.Equal(got, l.states[45]) || len(result.Doubts) == 0 {
						t.Errorf("with the backup of another cluster, intact folders give %q, %v; %v", got, result.Doubts, err)
					}
					complete := 0
					for range effort.Of(5, 15, 40) {
						if l.checkRescue() {
							complete++
						}
					}
					if complete == 0 {
						t.Error("no rescue has counted as complete")
					}
				})
			})
		}
	}
}

func TestRescueTakesTheRestoredBackupBesideANodeThatMissedTheRestore(t *testing.T) {
	for protocol, parameters := range map[string]string{"raft": "snapshot: 5, retain: 0", "paxos": "snapshot: 5, retain: 0", "zab": "snapCount: 5, commitLogCount: 1"} {
		t.Run(protocol, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(1, 0)), states: []map[string]string{{}}, backups: map[int]string{}}
				l.startCluster(protocol, "parameters: {"+parameters+"}")
				l.write()
				backup := l.backUp()
				l.stopCluster()
				l.startCluster(protocol, "parameters: {"+parameters+"}")
				damaged, absent := l.servers[0], l.servers[2]
				l.must(absent.stop())
				virtualtime.Sleep(10 * time.Second)
				l.wantText(damaged.call("PUT /backup", backup), "200 OK")
				for range 30 {
					l.wantText(damaged.call("POST /v1/command", `{"op":"put","key":"later","value":"1"}`), "200 OK")
				}
				l.servers = l.servers[:2]
				l.stopCluster()
				snapshots, _ := filepath.Glob(damaged.data + "/snapshot-*")
				for _, name := range snapshots {
					l.must(os.Remove(name))
				}
				got, _, err := rescue([]*testServer{damaged, absent}, backup)
				if key := l.written[0]; err != nil || len(snapshots) == 0 || got[key] != l.states[1][key] {
					t.Errorf("without %q, the rescue has %q; %v", snapshots, got, err)
				}
			})
		})
	}
}

func TestRescueTakesAnAncestorIfTheRecordOfTheRestoreIsDamaged(t *testing.T) {
	for _, protocol := range []string{"raft", "paxos", "zab"} {
		t.Run(protocol, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(1, 0)), states: []map[string]string{{}}, backups: map[int]string{}}
				put := func(key string) {
					l.wantText(l.servers[0].call("POST /v1/command", `{"op":"put","key":"`+key+`","value":"`+key+`-value"}`), "200 OK")
				}
				var backups []string
				l.startCluster(protocol, "")
				for _, key := range []string{"first", "second"} {
					put(key)
					backups = append(backups, l.backUp())
					l.stopCluster()
					l.startCluster(protocol, "")
					l.wantText(l.servers[0].call("PUT /backup", backups[len(backups)-1]), "200 OK")
				}
				for range 10 {
					put("later")
				}
				l.stopCluster()
				name := l.servers[0].data + "/log-0000000000000001"
				content, err := os.ReadFile(name)
				l.must(err)
				l.must(os.WriteFile(name, bytes.Replace(content, []byte("first-value"), []byte("firsT-value"), 1), 0o600))

				want := map[string]string{"first": "first-value", "second": "second-value", "later": "later-value"}
				if got, _, err := rescue(l.servers[:1], backups[1]); err != nil || !maps.Equal(got, want) {
					t.Errorf("the restored backup gives %q, %v", got, err)
				}
				got, result, err := rescue(l.servers[:1], backups[0])
				isNamed := slices.ContainsFunc(result.Doubts, func(d offline.Doubt) bool { return d.Key == "second" })
				if err != nil || got["first"] != want["first"] || got["later"] != want["later"] || result.Header.Missing == 0 || !isNamed {
					t.Errorf("an earlier backup gives %q, %v; %+v %v", got, err, result.Header, result.Doubts)
				}
			})
		})
	}
}

// The clients of a restored cluster refuse a successor with lower zxids.
func TestRescueKeepsTheZxidsOfADamagedRestore(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(1, 0)), backups: map[int]string{}}
		l.startCluster("zookeeper", "")
		l.putAll("a", "first-value")
		backup := l.backUp()
		l.stopCluster()
		l.startCluster("zookeeper", "")
		l.wantText(l.servers[0].call("PUT /backup", backup), "200 OK")
		virtualtime.Sleep(time.Second)
		l.putAll("b", "later-value")
		l.stopCluster()
		_, intact, err := rescue(l.servers[:1], backup)
		l.must(err)
		name := l.servers[0].data + "/log-0000000000000001"
		content, err := os.ReadFile(name)
		l.must(err)
		l.must(os.WriteFile(name, bytes.Replace(content, []byte("first-value"), []byte("firsT-value"), 1), 0o600))
		_, damaged, err := rescue(l.servers[:1], backup)
		if err != nil || damaged.Header.Missing == 0 || damaged.Header.Revision < intact.Header.Revision {
			t.Errorf("the rescue has %+v, and the cluster was at %d; %v", damaged.Header, intact.Header.Revision, err)
		}
	})
}

// putAll writes the value to keys that no earlier call has written, one for each of the letters.
func (l *ledger) putAll(letters, value string) {
	for _, letter := range letters {
		if l.servers[0].protocol.Name == "zookeeper" {
			l.writeZnode("put", "/"+string(letter), value, false)
		} else {
			l.wantText(l.servers[0].call("POST /v1/command", fmt.Sprintf(`{"op":"put","key":"%c","value":%q}`, letter, value)), "200 OK")
		}
	}
	virtualtime.Sleep(time.Second)
}

// stopAndCopy stops the cluster, and returns copies of its folders.
func (l *ledger) stopAndCopy(t *testing.T) (copies []*testServer) {
	l.stopCluster()
	for _, s := range l.servers {
		copied := &testServer{data: filepath.Join(t.TempDir(), "copy")}
		l.must(os.CopyFS(copied.data, os.DirFS(s.data)))
		copies = append(copies, copied)
	}
	return copies
}

func namedKeys(result offline.State) (keys string) {
	for _, d := range result.Doubts {
		keys += strings.TrimPrefix(d.Key, "/")
	}
	return keys
}

func TestRescueNamesTheWritesOfAnAncestorThatWereNotRestored(t *testing.T) {
	for _, protocol := range []string{"zookeeper", "raft", "paxos", "twopc"} {
		t.Run(protocol, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(1, 0)), backups: map[int]string{}}
				l.startCluster(protocol, "")
				var backups []string
				for _, key := range []string{"a", "b", "c"} {
					l.putAll(key, "old")
					backups = append(backups, l.backUp())
				}
				ancestor := l.stopAndCopy(t)
				l.startCluster(protocol, "")
				l.wantText(l.servers[0].call("PUT /backup", backups[1]), "200 OK")
				virtualtime.Sleep(time.Second)
				l.putAll("n", "new")
				latest := l.backUp()
				l.stopCluster()
				both := slices.Concat(l.servers, ancestor)
				for i, c := range []struct {
					folders      []*testServer
					backup, want string
				}{
					{l.servers, backups[0], ""},
					{l.servers, backups[1], ""},
					{l.servers, backups[2], "c"},
					{both, "", "c"},
					{both, backups[1], "c"},
					{ancestor, latest, "c"},
				} {
					got, result, err := rescue(c.folders, c.backup)
					named := namedKeys(result)
					if protocol != "zookeeper" && c.want != "" && c.backup != backups[1] { // Only that shows that the ancestor has not deleted n.
						named = strings.TrimSuffix(named, "n")
					}
					if err != nil || named != c.want || !maps.Equal(got, map[string]string{"a": "old", "b": "old", "n": "new"}) {
						t.Errorf("case %d has %q and names %q; %v", i, got, named, err)
					}
				}
			})
		})
	}
}

func TestRescueTakesALostShardFromAnyBackupWithTheClustersName(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		const settings = "parameters: {ranges: 'h,p'}"
		l := &ledger{testCluster: c, random: rand.New(rand.NewPCG(1, 0)), backups: map[int]string{}}
		l.startCluster("twopc", settings)
		l.putAll("abz", "old")
		backup, other := l.backUp(), l.stopAndCopy(t)
		l.startCluster("twopc", settings)
		l.putAll("az", "new")
		l.stopCluster()
		got, result, err := rescue(l.servers[:2], backup)
		if err != nil || !maps.Equal(got, map[string]string{"a": "new", "z": "old"}) || namedKeys(result) != "abz" {
			t.Errorf("the rescue has %q and names %v; %v", got, result.Doubts, err)
		}
		if _, _, err := rescue(append(l.servers[:2], other[2]), backup); err == nil {
			t.Error("the folder of an unrelated cluster is accepted")
		}
	})
}

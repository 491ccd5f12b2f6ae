//go:build unix

package procedures

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
)

var nodeIDs = []int{1, 2, 3}

// A cluster is one set of folders, and the nodes that run on them. A restore replaces it by another.
type cluster struct {
	dir, protocol string
	// awaitsRestore is ZooKeeper's setting, and compactsOften makes the nodes take a snapshot every few writes.
	awaitsRestore, compactsOften bool
	// restored is what it was restored from.
	restored state
	nodes    [4]*node
}

// A node is a running server or embedded replica.
type node struct {
	stop func()
	done <-chan struct{}
	// status reports whether it serves with its vote, and whether it leads.
	status func(context.Context) (isReady, isLeader bool)
}

func (c *cluster) dataDir(id int) string { return filepath.Join(c.dir, fmt.Sprint(id)) }

// newCluster stops the nodes, and makes way for new ones on empty folders.
func (r *run) newCluster() {
	r.crash(nodeIDs...)
	dir := r.newName("cluster")
	r.cluster = &cluster{dir: dir, protocol: pick(r.random, r.kind.protocols...), compactsOften: r.random.IntN(3) == 0}
	r.must(os.Mkdir(dir, 0o700))
	r.logf("%s runs %s; frequent snapshots: %v", dir, r.protocol, r.compactsOften)
}

func (r *run) start(ids ...int) {
	for _, id := range ids {
		r.network.setDown(id, false)
		r.must(os.MkdirAll(r.dataDir(id), 0o700))
		r.nodes[id] = r.kind.start(r, id)
	}
}

// crash cuts the nodes off before it stops them, so that they hand nothing over.
func (r *run) crash(ids ...int) {
	for _, id := range ids {
		r.network.setDown(id, true)
		r.network.setPaused(id, false)
	}
	for _, id := range ids {
		if n := r.nodes[id]; n != nil {
			n.stop()
			<-n.done
		}
		r.nodes[id] = nil
	}
}

// leader returns the node that leads, or any if none does.
func (r *run) leader() int {
	for _, id := range nodeIDs {
		if _, isLeader := r.status(id); isLeader {
			return id
		}
	}
	return pick(r.random, nodeIDs...)
}

func (r *run) status(id int) (isReady, isLeader bool) {
	ctx, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	return r.nodes[id].status(ctx)
}

// awaitReady waits until all nodes serve.
func (r *run) awaitReady() {
	for _, id := range nodeIDs {
		r.await(fmt.Sprint("node ", id, " does not serve"), func() bool {
			isReady, _ := r.status(id)
			return isReady
		})
	}
}

func (r *run) loseDisk(id int) {
	r.logf("node %d loses its disk", id)
	r.must(os.RemoveAll(r.dataDir(id)))
}

// These match the files that a node uses, and no obsolete ones.
const logFiles, snapshotFiles = "log-????????????????", "snapshot-????????????????"

var valuePattern = regexp.MustCompile(`v\d{6}`)

// filesOf returns the content of each file of a stopped node that matches a pattern.
func (r *run) filesOf(id int, pattern string) map[string][]byte {
	var names []string
	for _, folder := range []string{"", nodeconfig.OwnFolder, "log/" + nodeconfig.OwnFolder} {
		found, _ := filepath.Glob(filepath.Join(r.dataDir(id), folder, pattern))
		names = append(names, found...)
	}
	files := map[string][]byte{}
	for _, name := range names {
		files[name] = r.readFile(name)
	}
	return files
}

// damageDisk changes one bit of some value in a stopped node's files. It returns the value, or "" if there is none.
func (r *run) damageDisk(id int, pattern string) string {
	type place struct {
		file   string
		offset int
	}
	var places []place
	files := r.filesOf(id, pattern)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		for _, match := range valuePattern.FindAllIndex(files[name], -1) {
			places = append(places, place{name, match[0]})
		}
	}
	if len(places) == 0 {
		return ""
	}
	p := pick(r.random, places...)
	value := string(valuePattern.Find(files[p.file][p.offset:]))
	files[p.file][p.offset] ^= 1
	r.must(os.WriteFile(p.file, files[p.file], 0o600))
	r.logf("%s is damaged at byte %d, in the value %s", p.file, p.offset, value)
	return value
}

// frequentSnapshots holds the parameter with which each protocol compacts its log every few writes.
var frequentSnapshots = map[string]string{
	"raft": "snapshot", "paxos": "snapshot", "zab": "snapCount", "twopc": "snapshot_every", "threepc": "snapshot_every", "paxoscommit": "snapshot_every",
}

const (
	snapshotInterval = "30"
	operatorLogin    = "ops:secret"
)

// startZooKeeper starts a server from a zoo.cfg.
func startZooKeeper(r *run, id int) *node {
	config := fmt.Sprintf("tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=%s\ndataLogDir=%[1]s/log\nclientPortAddress=127.0.0.%d\nclientPort=%d\n"+
		"admin.serverAddress=127.0.0.%[2]d\nadmin.serverPort=%[4]d\nquorumlab.http.login=%s\nquorumlab.awaitRestore=%v\n",
		r.dataDir(id), id, clientPort, adminPort, operatorLogin, r.awaitsRestore)
	for _, peer := range nodeIDs {
		config += fmt.Sprintf("server.%d=%s:9\n", peer, peerAddress(id, peer))
	}
	if r.compactsOften {
		config += "snapCount=" + snapshotInterval + "\n"
	}
	r.must(os.WriteFile(filepath.Join(r.dataDir(id), "myid"), fmt.Append(nil, id), 0o600))
	return r.serve(id, r.dataDir(id)+".cfg", config)
}

// startKeys starts a server of keys. Each shard owns the keys with certain initials.
func startKeys(r *run, id int) *node {
	var peers, parameters []string
	for _, peer := range nodeIDs {
		if peer != id {
			peers = append(peers, fmt.Sprintf("%d: %q", peer, peerAddress(id, peer)))
		}
	}
	if r.kind.isSharded {
		parameters = append(parameters, "ranges: 'h,p'")
	}
	if r.compactsOften {
		parameters = append(parameters, frequentSnapshots[r.protocol]+": "+snapshotInterval)
	}
	return r.serve(id, r.dataDir(id)+".yaml", fmt.Sprintf(
		"id: %d\ncluster: shop\nprotocol: %s\ndata: %q\nhttp: {login: %q}\npeers: {%s}\nparameters: {%s}\nlisten: {peers: %q, clients: %q, admin: %q}\n",
		id, r.protocol, r.dataDir(id), operatorLogin, strings.Join(peers, ", "), strings.Join(parameters, ", "),
		address(0, id, peerPort), address(0, id, clientPort), address(0, id, adminPort)))
}

func shardOf(key string) int {
	index, _ := slices.BinarySearch([]string{"h", "p"}, key)
	return index + 1
}

func peerAddress(caller, id int) string {
	if caller == id {
		caller = 0
	}
	return address(caller, id, peerPort).String()
}

// addresses returns those of one port of all nodes, beginning with any.
func (r *run) addresses(port int) (all []string) {
	for _, i := range r.random.Perm(len(nodeIDs)) {
		all = append(all, address(0, nodeIDs[i], port).String())
	}
	return all
}

func findProtocol(config *nodeconfig.Config) (protocols.Protocol, error) {
	return catalog.All().Lookup(config.Protocol)
}

func (r *run) serve(id int, file, text string) *node {
	r.must(os.WriteFile(file, []byte(text), 0o600))
	config, err := nodeconfig.Read(file)
	r.must(err)
	protocol, err := findProtocol(config)
	r.must(err)
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := server.Run(ctx, protocol, config, server.WithLogOutput(&r.nodeLog), server.WithSegmentBytes(64<<10)); err != nil {
			r.logf("node %d exits: %v", id, err)
		}
	}()
	return &node{stop, done, func(ctx context.Context) (isReady, isLeader bool) {
		admin := address(0, id, adminPort).String()
		status, err := adminapi.GetStatus(ctx, admin)
		return err == nil && !status.Recovering && adminapi.CheckReady(ctx, admin) == nil, status.Leading
	}}
}

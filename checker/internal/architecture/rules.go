package architecture

import (
	"slices"
	"strings"
)

// This file has the law of the house.

// How long things may be, in lines.
const (
	fileLines         = 800 // any Go file
	functionLines     = 70  // from the func line to its closing brace
	testFunctionLines = 120
	mainLines         = 5 // main.go, without blank and comment lines
)

// inRoot lists the names allowed in the root folder. Dot-files and names that .gitignore
// lists there are exempt.
var inRoot = []string{
	"main.go", "go.mod", "go.sum", "LICENSE", "README.md",
	"protocols", "network", "sim", "checker", "scenarios", "reports", "tui",
}

// table is the map of the project: an import missing from it means a wrong boundary or a
// wrong table, and the commit that changes the table says which. A row names a package and
// its kind and, after the colon, what its non-test files may import: folders of this module
// ("a/..." stands for a and everything below it, "..." for the whole module), third-party
// modules with everything below them, and standard library packages that other pure
// packages may not import. A row may continue on the next line. The kinds of package:
//
//	pure        it gives equal output for equal input on every machine
//	tests       only tests may import it
//	reflection  it may walk a map by reflection, which has no order: it must sort what it gets
const table = `
# The contract, what nodes are made of, and the protocols.
protocols pure: io/fs
protocols/hint pure:
# It keeps scratch values, which goroutines share, and walks over memory: no other pure
# package may.
protocols/codec pure reflection: protocols sync unsafe
protocols/codec/codectest pure tests reflection: protocols protocols/codec pgregory.net/rapid testing
protocols/internal/pages pure:
protocols/kv pure: protocols protocols/codec protocols/internal/pages
# What commit protocols commit: a store with locks, undo and redo.
protocols/commit/internal/resource pure: protocols protocols/codec protocols/kv
# What they have in common beside that: the errands of clients, shares in transactions, what
# waits for the disk.
protocols/commit/internal/commitment pure: protocols protocols/codec protocols/kv protocols/commit/internal/resource
# Wrappers that give a node one known bug; the bugs stand with their protocols.
protocols/mutant pure: protocols
# What "new protocol" writes.
protocols/skeleton pure: protocols protocols/mutant protocols/kv embed
protocols/catalog pure: protocols/...
# Foreign programs as nodes; what runs them is passed in.
protocols/external pure: protocols protocols/codec
protocols/primarybackup pure: protocols protocols/mutant protocols/codec protocols/kv
protocols/quorumstore pure: protocols protocols/mutant protocols/codec protocols/kv
protocols/paxos pure: protocols protocols/mutant protocols/codec protocols/kv
protocols/zab pure: protocols protocols/mutant protocols/codec protocols/kv
protocols/raft pure: protocols protocols/mutant protocols/kv
# The coordination service is a node around one that replicates; which, it is told. Its tree
# is the state machine, jute what its clients' bytes mean.
protocols/zookeeper pure: protocols protocols/mutant protocols/kv protocols/zookeeper/tree
protocols/zookeeper/tree pure: protocols protocols/internal/pages net/netip
protocols/zookeeper/jute pure: protocols/zookeeper protocols/zookeeper/tree
# What servers of ZooKeeper itself keep in files.
protocols/zookeeper/datadir pure: protocols/zookeeper/jute protocols/zookeeper/tree compress/gzip hash/adler32 io/fs github.com/golang/snappy
# Applications are nodes that use a service: any, by its commands, and the coordination service by
# sessions.
protocols/recipes pure: protocols protocols/mutant protocols/kv protocols/zookeeper protocols/zookeeper/tree
protocols/commit/twopc pure: protocols protocols/mutant protocols/codec protocols/kv protocols/commit/internal/resource protocols/commit/internal/commitment
protocols/commit/threepc pure: protocols protocols/mutant protocols/codec protocols/kv protocols/commit/internal/resource protocols/commit/internal/commitment
protocols/commit/paxoscommit pure: protocols protocols/mutant protocols/codec protocols/kv protocols/commit/internal/resource protocols/commit/internal/commitment

# The links, the simulated world and the real drivers.
network pure: protocols
# Messages and records are bytes by the codec for plain data; frames and checksums are those
# of the virtual links. From outside comes the clock that goes on while the machine sleeps.
network/tcp: protocols protocols/codec network golang.org/x/sys/unix
# What operators see of a real node, and clients of one without znodes. It knows the two state
# machines that are served, and no protocol.
network/server/admin: protocols protocols/kv protocols/zookeeper/tree network/wal network/tcp github.com/VictoriaMetrics/metrics
# The port for ZooKeeper's clients: each connection is a peer of the node.
network/server/zkport: protocols protocols/zookeeper protocols/zookeeper/tree protocols/zookeeper/jute network/tcp
# Nodes as processes: their configuration, and who starts and strikes them. The faults are
# those of the simulator, by the same names.
network/tcp/cluster: protocols protocols/hint network network/wal network/tcp network/tcp/proxy sim github.com/goccy/go-yaml
# The faults between real nodes: bytes, whatever they mean, on links with the conditions of
# virtual ones.
network/tcp/proxy: protocols network network/tcp
# Load on a service, and what it comes to: it knows no service.
network/tcp/load: network/tcp github.com/prometheus/procfs
# Records are bytes by the codec for plain data. What a driver asks of a disk it need not
# know: it is the driver that is given one.
network/wal: protocols protocols/codec
# It runs foreign programs: WebAssembly, deterministically, or processes.
network/wasi: protocols/external github.com/tetratelabs/wazero github.com/prometheus/procfs
sim pure: protocols protocols/codec network
# What happens in a run in words, for all who tell of one: it shows any plain data.
sim/narrate pure reflection: protocols protocols/hint protocols/kv sim
# It plays the protocols' stories in their tests.
sim/simtest tests: protocols protocols/hint protocols/codec protocols/kv network sim sim/narrate github.com/rogpeppe/go-internal/diff testing
sim/trace pure: protocols protocols/codec network sim github.com/cespare/xxhash/v2

# The judges, and the form in which judgements are passed on.
checker/verdict pure:
checker/internal/cycles pure:
checker/invariant pure: protocols protocols/hint protocols/codec network sim sim/trace checker/verdict
checker/internal/architecture: golang.org/x/tools/go/packages
# The explorer works on all cores.
checker/explore: protocols protocols/hint checker/internal/cycles checker/verdict
# Models whose counts are known from other checkers: they know the explorer and nothing of
# ours.
checker/explore/reference: checker/explore checker/verdict sync sync/atomic unsafe
# Real nodes as models: it looks at what they do, by the simulator's own network and disks.
checker/explore/nodes: protocols protocols/codec network sim sim/narrate checker/invariant checker/verdict checker/history checker/explore
checker/history pure: checker/internal/cycles checker/shrink checker/verdict github.com/anishathalye/porcupine
# What clients ask of foreign programs, and must then see.
checker/history/workloads pure: protocols/external network checker/history checker/verdict
checker/measure/cost pure: protocols protocols/hint protocols/codec network sim sim/trace checker/verdict
# Figures of runs: functions of histories and of what was seen.
checker/measure pure: checker/history
checker/effort tests: testing
# It maps the real Zab to the published specification: its messages and its disk to that
# one's.
checker/refine pure: protocols protocols/hint protocols/codec network sim sim/narrate sim/trace checker/invariant checker/verdict protocols/zab
# It makes the nodes of a real cluster again, whatever they are, and has them judged. Their
# records are files.
checker/recorded: protocols protocols/hint protocols/codec protocols/catalog protocols/kv protocols/zookeeper network sim sim/trace
	checker/invariant checker/refine checker/verdict github.com/cespare/xxhash/v2
checker/shrink pure:

# The scenario language and the stages on which it is played. The checks of sessions look into the
# coordination service, because they must know of faults, which its own invariants do not.
scenarios: protocols protocols/hint protocols/kv protocols/external protocols/recipes protocols/codec protocols/catalog network sim sim/narrate sim/trace
	protocols/zookeeper protocols/zookeeper/tree checker/... scenarios/spec
# Scenarios on processes.
scenarios/real: protocols protocols/kv network network/tcp network/tcp/cluster network/server/admin network/tcp/proxy sim
	checker/invariant checker/recorded checker/verdict scenarios scenarios/spec
scenarios/spec: protocols protocols/hint protocols/kv protocols/external network checker/history/workloads github.com/goccy/go-yaml
# Any run, whoever made it, as steps that can be made again, and other runs that leave it.
scenarios/stepper: protocols protocols/kv protocols/codec network sim sim/narrate sim/trace checker/... scenarios scenarios/spec
# It runs scenarios in the tests of protocols and judges, and worlds that no scenario can
# ask for.
scenarios/labtest tests: protocols protocols/catalog protocols/kv protocols/codec network sim sim/trace
	checker/... scenarios scenarios/spec pgregory.net/rapid

# What meets terminals and people.
.: tui/command
reports: protocols sim/trace checker/... scenarios scenarios/spec scenarios/stepper reports/internal/charts reports/site
# Plots, of anything.
reports/internal/charts: gonum.org/v1/plot
# Pages and other portable forms of a run; and the simulator as a program for browsers.
reports/site: protocols network sim/trace scenarios scenarios/spec scenarios/stepper
reports/site/wasm: protocols/catalog scenarios reports/site
# What people act on are the nodes, links and choices of a world.
tui: protocols protocols/hint protocols/codec network sim sim/narrate sim/trace checker/... scenarios scenarios/spec scenarios/stepper reports/site
	charm.land/bubbletea/v2 charm.land/bubbles/v2/textinput charm.land/lipgloss/v2
tui/command: ... github.com/go-zookeeper/zk github.com/robfig/cron/v3 github.com/spf13/cobra github.com/spf13/pflag
`

// Rows reads the table.
func Rows() []Row {
	var rows []Row
	for line := range strings.Lines(table) {
		switch {
		case strings.TrimSpace(line) == "" || line[0] == '#':
		case line[0] == '\t':
			last := &rows[len(rows)-1]
			last.Imports = append(last.Imports, strings.Fields(line)...)
		default:
			head, imports, _ := strings.Cut(line, ":")
			is := strings.Fields(head)
			rows = append(rows, Row{
				Folder: is[0], Imports: strings.Fields(imports),
				Pure: slices.Contains(is, "pure"), TestOnly: slices.Contains(is, "tests"), Reflection: slices.Contains(is, "reflection"),
			})
		}
	}
	return rows
}

// standard lists the standard library packages that cannot introduce machine dependence:
// any pure package may import them.
var standard = strings.Fields(`
	bufio bytes cmp container/heap container/list context crypto/sha256 encoding encoding/base64
	encoding/binary encoding/hex encoding/json errors fmt hash hash/crc32 hash/fnv io iter maps math
	math/big math/bits reflect regexp slices sort strconv strings time unicode unicode/utf16 unicode/utf8
`)

// banned lists the machine-dependent parts of those packages.
var banned = []ban{
	{
		in: "time", names: "Now Since Until Sleep After AfterFunc Tick NewTimer NewTicker Local LoadLocation",
		instead: "take the time as an input, or set a timer by an effect",
	},
	{
		in: "context", names: "WithTimeout WithTimeoutCause WithDeadline WithDeadlineCause AfterFunc",
		instead: "let the caller, who has a clock, end the context",
	},
	{
		in: "fmt", names: "Print Printf Println Scan Scanf Scanln",
		instead: "take an io.Writer or io.Reader, or return the text",
	},
	{
		// Log, Exp and Pow have assembly on some processors and fused
		// products on others; the functions below are exact on all.
		in: "math",
		allowed: "Abs Ceil Copysign FMA Float32bits Float32frombits Float64bits Float64frombits Floor Frexp Inf " +
			"IsInf IsNaN Ldexp Max Min Mod Modf NaN Nextafter Round RoundToEven Signbit Sqrt Trunc",
		instead: "compute it from exact steps (integers, or + - / and rounded products): " +
			"its last bit differs from processor to processor",
	},
}

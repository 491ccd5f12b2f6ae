package architecture

import "strings"

// These are the limits on the size of the project's source files and functions.
const (
	maxFileLines         = 800 // This applies to every Go file.
	maxFunctionLines     = 70  // Lines count from "func" to the closing brace.
	maxTestFunctionLines = 120
	maxMainLines         = 5 // This applies to main.go, without blank lines and comments.
)

// rootEntries lists what the repository's root folder may hold, besides dot-files and the names
// that .gitignore lists there.
var rootEntries = []string{
	"main.go", "go.mod", "go.sum", "CHANGELOG.md", "LICENSE", "README.md",
	"protocols", "network", "sim", "checker", "scenarios", "reports", "tui",
}

// PublicPackages lists the packages whose API is promised to users. Each must document all its
// exported names and have an example.
var PublicPackages = []string{
	"protocols", "protocols/kv", "protocols/mutant", "protocols/i18n", // to write a protocol
	"scenarios/labtest", "sim/simtest", "tui/command", // to test it
	"protocols/external/adapter",         // to adapt a library
	"checker/history/linearizability",    // to check a history
	"network/replica", "tui/replicatest", // to embed a replica
}

// commonImports lists the small, low-level packages of this module that every other package may
// import.
var commonImports = []string{
	"protocols", "protocols/i18n", "protocols/support/hint", "protocols/support/display", "protocols/support/steprule", "protocols/support/lazyregexp",
	"protocols/internal/flow", "protocols/internal/ordered", "protocols/internal/queue",
}

// table says what each package may import. Imports run one way: protocols, network (the virtual
// links), sim, checker, scenarios, reports, tui.
//
// A row names a package, its attributes and, after the colon, the imports that its production
// files may have: folders of this module, third-party modules, and those standard packages that a
// pure package could not otherwise use. The pattern "a/..." stands for a and everything below it.
// The first row that matches a package applies, and a line that begins with a tab continues the
// row before it. The attributes are:
//
//	pure        The package gives the same output for the same input on every machine.
//	tests       Only tests may import the package.
//	reflection  The package may iterate over a map by reflection, and must sort the result.
//	ranges      The package may range over a map, and its results must not depend on the order.
const table = `
# The contract, and the libraries from which nodes are built.
protocols pure: protocols/support/box io/fs
protocols/support/box pure: unsafe
protocols/i18n pure:
protocols/support/hint pure:
protocols/support/lazyregexp pure: sync
protocols/support/display pure:
protocols/support/guest pure:
protocols/support/maelstrom pure:
protocols/support/nodestate pure: protocols/codec protocols/support/maelstrom
protocols/support/registry pure: protocols/codec protocols/kv protocols/mutant
protocols/support/steprule pure:
protocols/support/grayfailure pure:
protocols/mutant pure:
protocols/codec pure reflection: sync unsafe
protocols/codec/codectest pure tests reflection: protocols/codec pgregory.net/rapid testing
protocols/support/pages pure:
protocols/support/restore pure: protocols/support/pages
protocols/internal/ordered pure ranges:
protocols/internal/queue pure:
protocols/internal/wire pure:
protocols/internal/flow pure:
protocols/internal/compaction pure: protocols/kv
protocols/internal/catchup pure: protocols/kv protocols/support/grayfailure
protocols/internal/pending pure: protocols/kv protocols/support/grayfailure
protocols/kv pure: protocols/codec protocols/support/pages protocols/support/restore
protocols/support/statemachine pure: protocols/codec protocols/kv

# The protocols. None imports another; only the catalog knows them all.
protocols/primarybackup pure: protocols/codec protocols/kv protocols/mutant protocols/internal/compaction protocols/internal/pending
protocols/quorumstore pure: protocols/codec protocols/kv protocols/mutant protocols/internal/compaction
protocols/paxos pure: protocols/codec protocols/kv protocols/mutant protocols/support/grayfailure protocols/internal/...
protocols/raft pure: protocols/codec protocols/kv protocols/mutant protocols/support/grayfailure protocols/internal/...
protocols/zab pure: protocols/codec protocols/kv protocols/mutant protocols/support/grayfailure protocols/internal/...
protocols/internal/simulation tests:
protocols/commit/... pure: protocols/codec protocols/kv protocols/mutant protocols/commit protocols/commit/internal/...
	protocols/internal/compaction protocols/support/grayfailure protocols/support/pages protocols/support/restore
protocols/skeleton pure: protocols/kv protocols/mutant embed
protocols/simplepaxos pure: protocols/kv
protocols/bootstrap pure: protocols/mutant
protocols/support/activestep pure: runtime sync/atomic
protocols/external/adapter pure reflection: protocols/support/activestep protocols/support/nodestate protocols/codec protocols/kv runtime sync sync/atomic
protocols/external/examples/etcdraft/...: protocols/external/adapter tui/command go.etcd.io/raft/v3 google.golang.org/protobuf
protocols/external/examples/glomers: protocols/support/maelstrom
protocols/external/examples/hashicorpraft/...: network/wasi/wasinet network/wasi/wasidisk
	github.com/hashicorp/raft github.com/hashicorp/go-hclog
protocols/external/... pure: protocols/codec protocols/external/... protocols/support/...
protocols/zookeeper/datadir pure: protocols/zookeeper/... protocols/support/restore compress/gzip crypto/sha256 hash/adler32 hash/crc32 io/fs github.com/golang/snappy
protocols/zookeeper/... pure: protocols/kv protocols/mutant protocols/support/grayfailure protocols/support/pages
	protocols/support/restore protocols/internal/pending protocols/internal/wire protocols/zookeeper/... net/netip
protocols/recipes pure: protocols/commit protocols/kv protocols/mutant protocols/zookeeper protocols/zookeeper/tree
	protocols/zookeeper/fuzzer protocols/support/restore
protocols/catalog pure: protocols/...

# The virtual links, and the real node. A real node knows nothing of the simulator or the checkers.
network pure:
network/internal/bufferpool:
network/internal/socketio: unsafe golang.org/x/sys/unix
network/internal/virtualtime tests:
network/keystore: network/privatefile github.com/pavlo-v-chernykh/keystore-go/v4 software.sslmate.com/src/go-pkcs12
network/privatefile: golang.org/x/sys/unix
network/unixprocess:
network/version:
network/tcp: protocols/codec protocols/bootstrap network network/keystore network/internal/bufferpool
	network/internal/socketio unsafe golang.org/x/sys/unix
network/wal: protocols/codec protocols/bootstrap network/privatefile network/wasi/wasidisk
network/internal/realnode: protocols/codec protocols/bootstrap protocols/kv network/tcp network/wal
network/replica: protocols/bootstrap protocols/codec protocols/support/statemachine protocols/paxos protocols/raft protocols/zab
	network/internal/realnode network/keystore network/privatefile network/tcp network/wal
network/replica/replicabench: network/replica scenarios/cluster/load github.com/lni/dragonboat/v4
	github.com/hashicorp/raft github.com/hashicorp/raft-wal github.com/hashicorp/go-hclog
network/replica/examples/pgtransfer: network/replica github.com/jackc/pgx/v5
network/wasi: protocols/external/... protocols/support/guest network/unixprocess github.com/tetratelabs/wazero github.com/prometheus/procfs golang.org/x/sys
network/wasi/gobuild: network/unixprocess golang.org/x/mod
network/wasi/...:
network/server/commitbench: protocols/kv network/server/adminapi scenarios/cluster/load scenarios/cluster/supervisor github.com/jackc/pgx/v5
network/server/internal/kerberos: network/privatefile network/tcp github.com/jcmturner/gokrb5/v8
network/server/zkfolder: protocols/zookeeper/... protocols/support/restore network/privatefile network/wal network/server/adminapi golang.org/x/sys/unix
network/server/simulated/realserver pure: protocols/external protocols/paxos protocols/zab protocols/zookeeper
network/server/simulated: protocols/... network/tcp network/wasi/wasinet network/server/... github.com/cespare/xxhash/v2
network/server/...: protocols/... network network/keystore network/tcp network/wal network/wasi/wasinet network/server/...
	network/internal/bufferpool network/internal/realnode network/internal/socketio network/privatefile network/unixprocess network/version
	github.com/KimMachineGun/automemlimit github.com/VictoriaMetrics/metrics github.com/goccy/go-yaml github.com/go-zookeeper/zk github.com/netresearch/go-cron
	golang.org/x/text/encoding/charmap

# The simulator. Only packages that show text to people may import the renderer.
sim pure: protocols/support/box protocols/codec network runtime runtime/debug
sim/trace pure: protocols/codec network sim github.com/cespare/xxhash/v2
sim/narrate pure reflection: protocols/support/grayfailure protocols/kv network sim
sim/render: github.com/nicksnyder/go-i18n/v2 github.com/goccy/go-yaml golang.org/x/text
sim/render/rendertest tests: sim/render github.com/goccy/go-yaml
sim/simtest tests: protocols/codec protocols/kv network sim sim/narrate sim/render sim/watchdog github.com/rogpeppe/go-internal
sim/watchdog: protocols/support/activestep

# The checkers.
checker/verdict pure:
checker/shrink pure:
checker/internal/cycles pure:
checker/internal/depgraph pure: checker/internal/cycles checker/verdict
checker/internal/architecture: golang.org/x/tools/go/packages
checker/internal/mutate:
checker/effort tests:
checker/clustertest tests: protocols/kv network sim checker/invariant checker/verdict
checker/history/elements pure:
checker/history pure: protocols/codec checker/history/elements checker/internal/cycles checker/internal/depgraph checker/shrink checker/verdict github.com/anishathalye/porcupine
checker/history/linearizability: checker/history checker/verdict github.com/anishathalye/porcupine
checker/history/historyfile pure: network checker/history/... checker/verdict golang.org/x/text
	compress/bzip2 compress/gzip
checker/history/... pure: protocols/support/guest protocols/support/maelstrom network checker/history/... checker/verdict
checker/explore/nodes: protocols/... network sim sim/narrate checker checker/...
checker/explore/soundness tests:
checker/explore/...: checker/explore/... checker/internal/cycles checker/verdict
checker pure ranges reflection: protocols/... network sim sim/narrate checker/...
checker/faultlog pure ranges: network sim
checker/record pure ranges reflection: protocols/... network sim sim/narrate checker/...
checker/stats pure ranges: sim checker/record checker/history checker/measure
checker/boundedcost pure ranges reflection: protocols/... network sim sim/narrate checker/...
checker/liveness pure ranges: protocols/... network sim sim/narrate checker checker/...
checker/monitors: checker/...
checker/nodetrace: protocols/... network network/privatefile sim sim/trace checker/... github.com/cespare/xxhash/v2
checker/zkmodel pure: protocols/... network sim sim/narrate checker/... github.com/cespare/xxhash/v2
checker/... pure: protocols/... network sim sim/narrate sim/trace checker/...

# Scenarios: the language, the simulated backend and the real one.
scenarios/spec: protocols/codec protocols/kv protocols/support/guest protocols/support/maelstrom network sim checker/expect checker/history checker/history/workloads checker/property
	github.com/goccy/go-yaml
scenarios/assignment/raftlab/harness:
scenarios/assignment/raftlab: network/wasi/gobuild
scenarios/assignment/reference:
scenarios/assignment: protocols/... network/wasi network/wasi/gobuild sim sim/trace checker/property checker/verdict scenarios scenarios/runner scenarios/spec scenarios/programs scenarios/assignment/raftlab
scenarios/labtest/... tests: protocols/... network sim/... checker/... scenarios/... pgregory.net/rapid
scenarios/cluster/...: protocols/... network/... sim sim/narrate sim/trace checker/... scenarios/...
	github.com/prometheus/procfs github.com/goccy/go-yaml golang.org/x/sys/unix
scenarios/programs: protocols/... network network/wasi network/server/simulated/realserver sim checker/... scenarios/...
scenarios/...: protocols/... network network/version sim sim/narrate sim/trace checker/... scenarios/...

# What people see.
reports/internal/charts: gonum.org/v1/plot
reports/guides: reports/site scenarios/spec github.com/yuin/goldmark/v2
reports/...: protocols/... network network/version sim/... checker/... scenarios/... reports/...
tui/coursescreen: checker/verdict scenarios/course/... tui charm.land/bubbletea/v2
tui: protocols/... network sim/... checker/... scenarios/... reports/site
	charm.land/bubbletea/v2 charm.land/bubbles/v2 charm.land/lipgloss/v2 github.com/charmbracelet/x/term
tui/replicatest tests: protocols/... network/replica sim checker/property scenarios/labtest tui/command pgregory.net/rapid
tui/command/...: ... github.com/go-zookeeper/zk github.com/spf13/cobra github.com/spf13/pflag charm.land/bubbletea/v2
.: tui/command
`

// These patterns match the particular protocols: those that only the lab runs, and all of them.
const (
	teachingProtocols = "protocols/commit/twopc protocols/commit/threepc protocols/commit/paxoscommit " +
		"protocols/primarybackup protocols/quorumstore protocols/simplepaxos protocols/skeleton"
	allProtocols = teachingProtocols + " protocols/paxos protocols/raft protocols/zab protocols/zookeeper/... protocols/recipes"
)

// engine matches the packages that make, run, check and shrink the runs of any subject, and products matches what plugs into them.
const (
	engine = "scenarios scenarios/spec scenarios/runner scenarios/internal/... scenarios/stepper scenarios/labtest sim/... " +
		"checker checker/record checker/liveness checker/monitors checker/invariant checker/expect checker/history/... checker/explore/... checker/nodetrace"
	products = allProtocols + " protocols/bootstrap protocols/catalog protocols/external/... network/wasi/... network/server/... network/replica/... " +
		"checker/refine checker/zkmodel scenarios/builtin scenarios/applications scenarios/programs/... scenarios/assignment/... scenarios/course/... scenarios/cluster/..."
)

// independence lists the packages that may not depend on certain protocols or folders, even through other packages.
var independence = []struct{ packages, ignorantOf string }{
	{"network network/tcp network/wal network/wasi/... protocols/external protocols/external/adapter", allProtocols},
	{engine, products},
	{"network/server", teachingProtocols},
	{"network/replica", teachingProtocols + " protocols/zookeeper/... protocols/recipes protocols/external/... network/server/... sim/... checker/... scenarios/..."},
	{"tui/command/quorumlab-server", teachingProtocols + " protocols/paxos protocols/raft protocols/external/... network/wasi sim/... checker scenarios/... reports/... tui"},
}

// pureStandard lists the standard packages that any package marked as deterministic ("pure") may
// import.
var pureStandard = strings.Fields(`
	bufio bytes cmp container/heap container/list context crypto/sha256 encoding encoding/base64
	encoding/binary encoding/hex encoding/json errors fmt hash hash/crc32 hash/fnv io iter maps math
	math/big math/bits path reflect regexp slices sort strconv strings time unicode unicode/utf16 unicode/utf8
`)

// banned lists the standard functions and variables that deterministic packages may not use, such
// as time.Now, although they may import their packages.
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

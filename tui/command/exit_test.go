package command

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/skeleton"
	"quorumlab/sim"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

func TestPanicIsAnInternalError(t *testing.T) {
	var stderr bytes.Buffer
	code := runRecovering(cli.Streams{Err: &stderr}, []string{"run", "it's mine"}, func() int { panic("no such state") })
	if code != cli.ExitInternal {
		t.Errorf("exit code %d, want %d", code, cli.ExitInternal)
	}
	for _, want := range []string{"internal error: no such state", "exit_test.go", `quorumlab run 'it'\''s mine'`} {
		if !strings.Contains(stderr.String(), want) {
			t.Errorf("%q is not in %s", want, stderr.String())
		}
	}
}

// TestLostResult writes the result to a device that is full.
func TestLostResult(t *testing.T) {
	var stderr bytes.Buffer
	s := cli.Streams{In: strings.NewReader(""), Out: fullWriter{}, Err: &stderr}
	if code := execute(context.Background(), []string{"list"}, s); code != cli.ExitInternal {
		t.Errorf("exit code %d, want %d", code, cli.ExitInternal)
	}
	if want := "the result could not be written: the device is full"; !strings.Contains(stderr.String(), want) {
		t.Errorf("%q is not in %s", want, stderr.String())
	}
}

// fullWriter is a writer that always fails, like a full disk.
type fullWriter struct{}

func (fullWriter) Write([]byte) (int, error) { return 0, errors.New("the device is full") }

// A well-formed trace that this program does not reproduce gives an internal error.
func TestReplayDiverges(t *testing.T) {
	folder := t.TempDir()
	sound, forged := filepath.Join(folder, "sound.jsonl"), filepath.Join(folder, "forged.jsonl")
	if _, stderr, code := quorumlab(t, "run", "mysql-ab", "--trace", sound); code != cli.ExitOK {
		t.Fatal(stderr)
	}
	if err := os.WriteFile(forged, forgeTrace(t, sound), 0o666); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, code := quorumlab(t, "replay", forged)
	if code != cli.ExitInternal {
		t.Errorf("exit code %d, want %d", code, cli.ExitInternal)
	}
	if want := forged + ": line 2, column "; !strings.Contains(stderr, want) || stdout != "" {
		t.Errorf("%q is not in %s, or something is in %s", want, stderr, stdout)
	}
}

// forgeTrace returns a trace of one step that never happened, with the header of
// another trace.
func forgeTrace(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	header, err := trace.NewReader(file).Next()
	if err != nil {
		t.Fatal(err)
	}
	codec, err := codec.NewCodec(catalog.All().Types(), sim.Types())
	if err != nil {
		t.Fatal(err)
	}
	var forged bytes.Buffer
	recorder, err := trace.NewRecorder(&forged, codec, header)
	if err != nil {
		t.Fatal(err)
	}
	recorder.Observe(nil, &sim.Step{Number: 1, Time: 42, Choice: sim.Choice{Kind: sim.Pause, Node: 1}})
	if err := recorder.Close(); err != nil {
		t.Fatal(err)
	}
	return forged.Bytes()
}

// An invalid parameter of a model gives a usage error that says what is allowed.
func TestCheckExplainsInvalidParameters(t *testing.T) {
	for _, test := range []struct {
		args, want string
		code       int
	}{
		{"twophase --set rms=0", "--set rms=0: found \"0\", expected a whole number from 1 to 10\n  hint: rms: resource managers; default \"3\"", cli.ExitUsage},
		{"zab-spec --set servers=2,txns=1", "hint: each parameter has a --set of its own", cli.ExitUsage},
		{"register-abd --set network=fifo", "expected one of nondup, dup, ordered\n  hint: network: ", cli.ExitUsage},
		{"register-single --symmetry", "register-single has no equivalent parts to swap\n  hint: ", cli.ExitUsage},
	} {
		var stderr bytes.Buffer
		s := cli.Streams{In: strings.NewReader(""), Out: &bytes.Buffer{}, Err: &stderr}
		if code := execute(context.Background(), append([]string{"check"}, strings.Fields(test.args)...), s); code != test.code {
			t.Errorf("%s: exit code %d, want %d", test.args, code, test.code)
		}
		if !strings.Contains(stderr.String(), test.want) {
			t.Errorf("%s: %q is not in %s", test.args, test.want, stderr.String())
		}
	}
}

// faultyNode is the skeleton's node with one of the mistakes that authors of protocols make first.
type faultyNode struct {
	skeleton.Node
	Mistake string
}

// unregisteredRecord is a log record whose type is missing from Protocol.Types.
type unregisteredRecord struct{}

func (n *faultyNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	r, isRequest := event.(protocols.Requested)
	switch {
	case !isRequest:
		n.Node.Step(now, event, out)
	case n.Mistake == "type":
		out.Persist(1, protocols.Append{Record: unregisteredRecord{}})
	case n.Mistake == "result":
		out.Reply(r.Client, r.Request, "ok")
	case n.Mistake == "address":
		out.Send(9, 1)
	case n.Mistake == "panic":
		failOnRequest()
	case n.Mistake == "nondeterminism":
		panic(protocols.NondeterminismError("two results"))
	}
}

// faultyProtocol returns the skeleton protocol with nodes that make the given mistake; see faultyNode.Step.
func faultyProtocol(mistake string) protocols.Protocol {
	own := skeleton.Protocol()
	own.Types = own.Types.With(codec.ByGoName((*faultyNode)(nil)))
	own.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := skeleton.Protocol().New(config)
		return &faultyNode{*node.(*skeleton.Node), mistake}, err
	}
	return own
}

func TestMistakesInAProtocolAreExplained(t *testing.T) {
	for _, test := range []struct {
		mistake, args string
		code          int
		want          string
	}{
		{"type", "run skeleton", cli.ExitUsage, "add it to the Types"},
		{"type", "check skeleton", cli.ExitUsage, "add it to the Types"},
		{"result", "run skeleton", cli.ExitUsage, "reply with what the state machine returns"},
		{"result", "sweep skeleton", cli.ExitUsage, "reply with what the state machine returns"},
		{"address", "check skeleton", cli.ExitViolated, "sends a message to node 9"},
		{"crashs=1", "check skeleton", cli.ExitUsage, `did you mean "crashes"`},
	} {
		own := faultyProtocol(test.mistake)
		if strings.Contains(test.mistake, "=") {
			own.Lab.CheckBounds = protocols.ParseSettings(test.mistake)
		}
		var said strings.Builder
		code := execute(t.Context(), strings.Fields(test.args), cli.Streams{Out: &said, Err: &said}, own)
		if code != test.code || !strings.Contains(said.String(), test.want) {
			t.Errorf("%s, %s: code %d\n%s", test.mistake, test.args, code, &said)
		}
	}
}

func TestNondeterminismHasOneExitCode(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct {
		args string
		code int
	}{
		{"run skeleton", cli.ExitInternal},
		{"sweep skeleton --seeds 1..2", cli.ExitInternal},
		{"sweep skeleton --seeds 1 --keep failures", cli.ExitInternal},
		{"sweep skeleton --seeds 1..2 --shard 1/1 --results shards", cli.ExitOK},
		{"sweep merge shards", cli.ExitInternal},
	} {
		var output strings.Builder
		code := execute(t.Context(), strings.Fields(test.args), cli.Streams{Out: &output, Err: &output}, faultyProtocol("nondeterminism"))
		if code != test.code {
			t.Errorf("%s: exit code %d, want %d\n%s", test.args, code, test.code, &output)
		}
	}
}

package programcmd

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/protocols/support/maelstrom"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// messageLogBytesMax limits the size of the file messages.log.
const messageLogBytesMax = 32 << 20

// nodeLogs receives the standard error and the messages of the nodes of an external program.
type nodeLogs struct {
	// folder holds the file NODE.log for each node. It is "" if no files are written.
	folder string
	files  []*os.File
	// buffers holds the writer of each of the files.
	buffers []*bufio.Writer
	// writers holds the writer of each node's file, by the name of the node.
	writers map[string]*bufio.Writer
	// messages is nil if no files are written.
	messages *maelstrom.Log
	// echo gets the lines that echoFlags asks for.
	echo io.Writer
	echoFlags
}

// echoFlags holds Maelstrom's flags that print a program's logs while it runs.
type echoFlags struct {
	// logStderr asks for the standard error of the nodes.
	logStderr bool
	// logNetSend and logNetRecv ask for each message when it is sent and when it is received.
	logNetSend, logNetRecv bool
}

func (f *echoFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.logStderr, "log-stderr", false, "also print what the nodes of a program write on standard error")
	cmd.Flags().BoolVar(&f.logNetSend, "log-net-send", false, "print each message of a program on standard error when it is sent")
	cmd.Flags().BoolVar(&f.logNetRecv, "log-net-recv", false, "print each message of a program on standard error when it is received")
}

func (l *lab) Echo(s *labcli.Simulation) error {
	hasProgram := slices.ContainsFunc(s.Scenario.Runs, func(r spec.Run) bool { return r.Program != nil })
	for _, name := range []string{"log-stderr", "log-net-send", "log-net-recv"} {
		if !hasProgram && l.Command.Flags().Changed(name) {
			return cli.UsageError("", "--%s needs nodes that are a program", name)
		}
	}
	logs := &nodeLogs{echo: l.Err, echoFlags: l.echo}
	s.Options.Stderr, s.Options.OnMessage = logs.write, logs.writeMessage
	return nil
}

// openNodeLogs creates the log files in the folder of a test, and removes those of an earlier test.
func (l *lab) openNodeLogs(scenario *spec.Scenario, testFolder string) (*nodeLogs, error) {
	logs := &nodeLogs{folder: filepath.Join(testFolder, "node-logs"), writers: map[string]*bufio.Writer{}, echo: l.Err, echoFlags: l.echo}
	if err := os.MkdirAll(logs.folder, 0o777); err != nil {
		return nil, cli.FileError(logs.folder, err)
	}
	earlier, _ := filepath.Glob(filepath.Join(logs.folder, "*.log")) // The pattern is valid.
	for _, name := range earlier {
		os.Remove(name) // If this fails for a node of this test, Create reports the error.
	}
	for _, node := range scenario.Runs[0].Cluster.Names() {
		w, err := logs.create(filepath.Join(logs.folder, node+".log"))
		if err != nil {
			return nil, err
		}
		logs.writers[node] = w
	}
	w, err := logs.create(logs.messageFile())
	if err != nil {
		return nil, err
	}
	logs.messages = &maelstrom.Log{Out: w, BytesMax: messageLogBytesMax}
	return logs, nil
}

// testFolder returns the folder for the logs and the scenario of a test. Without --save, the next test overwrites them.
func (flags *testFlags) testFolder(saveFolder string) string {
	if flags.Save {
		return saveFolder
	}
	return filepath.Dir(saveFolder)
}

// scenarioFileName is the name of the scenario that a test leaves in its testFolder.
const scenarioFileName = "scenario.yaml"

// messageFile returns the name of the log of messages.
func (logs *nodeLogs) messageFile() string {
	return filepath.Join(filepath.Dir(logs.folder), "messages.log")
}

// create creates a log file. If that fails, it closes the others.
func (logs *nodeLogs) create(name string) (*bufio.Writer, error) {
	file, err := os.Create(name)
	if err != nil {
		return nil, cmp.Or(cli.FileError(name, err), logs.close())
	}
	w := bufio.NewWriterSize(file, 64<<10)
	logs.files, logs.buffers = append(logs.files, file), append(logs.buffers, w)
	return w, nil
}

// writeMessage records that a message was sent, received or dropped.
func (logs *nodeLogs) writeMessage(e *maelstrom.Event) {
	if logs.messages != nil {
		logs.messages.Add(e)
	}
	if logs.logNetSend && e.Kind == maelstrom.Sent || logs.logNetRecv && e.Kind == maelstrom.Received {
		fmt.Fprint(logs.echo, e.Line(math.MaxInt))
	}
}

// write records text that a node has written on standard error.
func (logs *nodeLogs) write(node, text string) {
	if w := logs.writers[node]; w != nil {
		w.WriteString(text) // The writer keeps an error for close.
	}
	if logs.logStderr {
		for line := range strings.Lines(text) {
			fmt.Fprintf(logs.echo, "%s: %s\n", node, strings.TrimSuffix(line, "\n"))
		}
	}
}

// close completes the files, and returns the first error in writing them.
func (logs *nodeLogs) close() (err error) {
	for _, w := range logs.buffers {
		err = cmp.Or(err, w.Flush())
	}
	for _, file := range logs.files {
		err = cmp.Or(err, file.Close())
	}
	return cli.FileError(logs.folder, err)
}

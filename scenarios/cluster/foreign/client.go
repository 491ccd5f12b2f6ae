package foreign

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/network/tcp"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// Client sends the requests of one of a scenario's clients through a process of the user's client program, one at a time. As in
// Jepsen, a process that has not answered in time is replaced. It is not safe for concurrent use.
type Client struct {
	// Name is the client's name.
	Name string
	// Node is the name of the node that it uses.
	Node string
	// Command is the shell command that runs the program.
	Command string
	// Init holds the fields of the message init.
	Init map[string]any
	// Log names the file that gets the program's standard error. The program runs in its folder.
	Log string
	// Start starts a process on the client's machine.
	Start func(*exec.Cmd) error

	// process is nil until it is needed. isReady is true once it has answered init.
	process *exec.Cmd
	isReady bool
	// startedAt is when the process has started.
	startedAt time.Time
	stdin     *os.File
	// lines gets the output of the process, and is closed at its end.
	lines  chan []byte
	lastID uint64
}

// Refusal is the error of a request that has certainly had no effect.
type Refusal string

// Error returns the reason.
func (r Refusal) Error() string { return string(r) }

// ErrMisbehaves is wrapped by the error for a program that does not follow Maelstrom's protocol.
var ErrMisbehaves = errors.New("does not follow Maelstrom's protocol")

// ErrEnded is wrapped by the error for a program that has ended by itself.
var ErrEnded = Refusal("client-ended")

// Do executes an guest.Request, or a kv.Command that lin-kv can express. If the error matches tcp.ErrUnknown, the
// request may take effect.
func (c *Client) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	if request, ok := command.(guest.Request); ok {
		return c.request(ctx, request)
	}
	single, isSingle := command.(kv.Command)
	kind := map[kv.Op]history.Kind{kv.Get: history.Read, kv.Put: history.Write, kv.CAS: history.CAS}[single.Op]
	if !isSingle || kind == "" || single.Absent {
		return nil, Refusal(protocols.Unsupported)
	}
	return c.request(ctx, workloads.RegisterRequest(kind, single.Key, single.Expect, single.Value))
}

// request sends a request of Maelstrom's, after init if the process is new.
func (c *Client) request(ctx context.Context, request guest.Request) (protocols.Result, error) {
	if err := c.Connect(ctx); errors.Is(err, ErrMisbehaves) {
		return nil, err
	} else if errors.Is(err, ErrEnded) {
		return nil, ErrEnded
	} else if err != nil && ctx.Err() != nil {
		return nil, Refusal(measure.ClientStarting)
	} else if err != nil {
		return nil, Refusal("init-failed")
	}
	c.send(string(request))
	body, err := c.receive(ctx, maelstrom.ParseHeader(string(request)).Type)
	if err != nil {
		c.Close()
		return nil, errors.Join(tcp.ErrUnknown, err)
	}
	if reply := maelstrom.ParseHeader(body); reply.Type == "error" {
		switch reason := maelstrom.Refusal(maelstrom.ParseHeader(string(request)), reply); {
		case reply.Code == maelstrom.NotSupported:
			return nil, Refusal(protocols.Unsupported)
		case strings.HasPrefix(reason, protocols.Indefinite):
			return nil, errors.Join(tcp.ErrUnknown, Refusal(reason))
		case reason != "":
			return nil, Refusal(reason)
		}
	}
	return guest.Answer{Request: string(request), Body: body}, nil
}

// initTimeout is how long a process may take to start and to answer init.
const initTimeout = 10 * time.Second

// Connect starts a process if there is none, and waits until it has answered init. If ctx ends first, it may go on starting.
func (c *Client) Connect(ctx context.Context) error {
	if c.process == nil {
		if err := c.start(); err != nil {
			return err
		}
		c.Init["type"] = "init"
		init, _ := json.Marshal(c.Init) // It is plain data.
		c.send(string(init))
	}
	if c.isReady {
		return nil
	}
	body, err := c.receive(ctx, "init")
	if err == nil && maelstrom.ParseHeader(body).Type == "error" {
		err = fmt.Errorf("the client program answers init with %s", body)
	}
	if c.isReady = err == nil; err != nil && (ctx.Err() == nil || time.Since(c.startedAt) > initTimeout) {
		c.Close()
	}
	return err
}

// lineBytesMax limits a message of the program.
const lineBytesMax = guest.MaxOutput

// start starts a process, and a goroutine that reads its output.
func (c *Client) start() error {
	log, err := os.OpenFile(c.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	theirs, ours, err := os.Pipe()
	if err != nil {
		return err
	}
	defer theirs.Close()
	process := exec.Command("sh", "-c", c.Command)
	process.Dir, process.Stdin, process.Stderr, process.SysProcAttr = filepath.Dir(c.Log), theirs, log, unixprocess.NewGroup()
	stdout, err := process.StdoutPipe()
	if err == nil {
		err = c.Start(process)
	}
	if err != nil {
		ours.Close()
		return err
	}
	c.process, c.stdin, c.lines, c.startedAt = process, ours, make(chan []byte), time.Now()
	go readLines(stdout, c.lines)
	return nil
}

// readLines sends each line of an output to a channel, and then closes that.
func readLines(output io.Reader, lines chan<- []byte) {
	defer close(lines)
	scanner := bufio.NewScanner(output)
	for scanner.Buffer(nil, lineBytesMax); scanner.Scan(); {
		lines <- []byte(scanner.Text())
	}
}

// writeTimeout is how long a process may leave its input unread while the pipe is full.
const writeTimeout = time.Second

// send writes a message with the given body. If that fails, no reply will come.
func (c *Client) send(body string) {
	c.lastID++
	c.stdin.SetWriteDeadline(time.Now().Add(writeTimeout))
	fmt.Fprintf(c.stdin, `{"src":%q,"dest":%q,"body":{"msg_id":%d,%s}`+"\n", c.Name, c.Node, c.lastID, strings.TrimPrefix(body, "{"))
}

// receive returns the body of the reply to the last request, which has the given type.
func (c *Client) receive(ctx context.Context, requestType string) (string, error) {
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case line, isOpen := <-c.lines:
		if !isOpen {
			return "", fmt.Errorf("the client program has ended (%w)", ErrEnded)
		}
		var m struct{ Body json.RawMessage }
		_ = json.Unmarshal(line, &m) // The header of anything else is empty.
		if reply := maelstrom.ParseHeader(string(m.Body)); reply.InReplyTo != c.lastID || reply.Type != "error" && reply.Type != requestType+"_ok" {
			return "", fmt.Errorf("the client program %w: it prints %s\n  hint: it must print one line whose body has the type %s_ok or error, and in_reply_to %d; "+
				"anything else belongs on standard error", ErrMisbehaves, maelstrom.Abridge(string(line), 200), requestType, c.lastID)
		}
		return string(m.Body), nil
	}
}

// Close kills the process, if there is one. A later request starts another.
func (c *Client) Close() {
	if c.process == nil {
		return
	}
	group := -c.process.Process.Pid
	unixprocess.Kill(group, syscall.SIGKILL)
	c.stdin.Close()
	c.process.Wait() // This closes the output.
	for range c.lines {
	}
	for unixprocess.Reap(group) == nil { // In an isolated process, the program's children are now its own.
	}
	c.process, c.isReady = nil, false
}

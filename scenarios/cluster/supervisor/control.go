package supervisor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// A Request asks a supervisor, the process that runs a cluster's nodes, for at most one action. The
// zero value only asks for the status of the nodes.
type Request struct {
	// Dir is the folder of the cluster for which the request is meant. The function Send fills it
	// in.
	Dir string `json:"dir"`
	// Fault, if not nil, is a fault to inject into the cluster, such as a crash or a partition.
	Fault *sim.Fault `json:"fault,omitempty"`
	// Named holds the nodes that the user mentioned when asking for the fault. If one of them does
	// not exist, the fault is not injected.
	Named []protocols.NodeID `json:"named,omitempty"`
	// Add starts one more node.
	Add bool `json:"add,omitempty"`
	// Stop, if not 0, is a node to shut down cleanly.
	Stop protocols.NodeID `json:"stop,omitempty"`
	// Remove, if not 0, is a node to shut down and to leave out when the cluster is started again.
	Remove protocols.NodeID `json:"remove,omitempty"`
	// Down stops all nodes and the supervisor.
	Down bool `json:"down,omitempty"`
}

// A Response describes the cluster after a Request has been carried out.
type Response struct {
	// Nodes holds the status of each node's process.
	Nodes []ProcessStatus `json:"nodes"`
	// Cuts holds the one-way links between nodes that are cut.
	Cuts []network.Pair `json:"cuts"`
	// Error says why the request failed, or is "".
	Error string `json:"error,omitempty"`
}

// execute carries out a request to the supervisor: it injects a fault, adds, stops or removes a
// node, or shuts the cluster down.
func (s *Supervisor) execute(request Request) error {
	switch err := cmp.Or(s.checkNodesExist(request.Named...), s.checkNodesExist(request.Stop, request.Remove)); {
	case err != nil:
		return err
	case request.Fault != nil:
		return s.InjectFault(*request.Fault)
	case request.Add:
		return s.addNode()
	case request.Stop != 0:
		return s.signal(request.Stop, syscall.SIGTERM)
	case request.Remove != 0:
		s.signal(request.Remove, syscall.SIGTERM) // The node may be down already.
		return s.updateLayout(func(l *Layout) { l.Nodes[request.Remove-1].Removed = true })
	case request.Down: // Nothing is written to the folder after the response.
		s.Close()
		return s.updateLayout(func(l *Layout) { l.Control, l.Token = "", "" })
	}
	return nil
}

// Serve accepts requests to control the cluster on a loopback port, until ctx is canceled or a
// request shuts the cluster down, or its folder is gone. It then stops all nodes. Anyone who can read the file
// cluster.json in the cluster's folder can send requests.
func (s *Supervisor) Serve(ctx context.Context) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, down := context.WithCancel(ctx)
	defer down()
	token := rand.Text()
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request Request
		err := json.NewDecoder(io.LimitReader(r.Body, 1<<16)).Decode(&request)
		allowed := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) == 1
		if err != nil || !allowed || !sameFile(request.Dir, s.options.Dir) {
			http.Error(w, "this supervisor manages another folder; the given one may be a copy of it", http.StatusForbidden)
			return
		}
		var report Response
		if err := s.execute(request); err != nil {
			report.Error = err.Error()
		}
		report.Nodes, report.Cuts = s.Status(), s.Cuts()
		if json.NewEncoder(w).Encode(report); request.Down {
			down()
		}
	})}
	go server.Serve(listener)
	if err = s.updateLayout(func(l *Layout) { l.Control, l.Token = listener.Addr().String(), token }); err == nil {
		err = s.watchFolder(ctx)
	}
	if errors.Is(err, errFolderGone) { // A new cluster may have its name by now, so nothing more is written there.
		server.Close()
		s.kill()
		return err
	}
	err = errors.Join(err, s.execute(Request{Down: true}))
	closing, cancel := context.WithTimeout(context.Background(), time.Second) // The last response may still be in flight.
	defer cancel()
	server.Shutdown(closing)
	return err
}

// errFolderGone ends a supervisor that no command could find any more.
var errFolderGone = errors.New("the cluster's folder was deleted, moved or replaced")

// watchFolder returns nil when ctx ends, and errFolderGone when the folder's lock file is no longer the supervisor's.
func (s *Supervisor) watchFolder(ctx context.Context) error {
	for tcp.Sleep(ctx, time.Second) {
		if found, _ := os.Stat(filepath.Join(s.options.Dir, lockName)); !os.SameFile(found, s.lockFile) {
			return errFolderGone
		}
	}
	return nil
}

// kill is like Close, but gives the nodes no time to shut down.
func (s *Supervisor) kill() {
	for _, node := range s.Layout().Nodes {
		s.signal(node.ID, syscall.SIGKILL) // The node may be down already.
	}
	s.Close()
}

// sameFile reports whether two names lead to one file or folder.
func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, otherErr := os.Stat(b)
	return err == nil && otherErr == nil && os.SameFile(one, other)
}

// ErrDown reports that a cluster is not running: no process is supervising the nodes in its folder.
var ErrDown = errors.New("the cluster is down")

// Send sends a request to the supervisor, the process that runs the nodes of the cluster in the
// given folder, and returns its response. The error matches ErrDown if no supervisor is running.
func Send(ctx context.Context, dir string, request Request) (Response, error) {
	var report Response
	layout, err := ReadLayout(dir)
	if err != nil {
		return report, err
	}
	if layout.Control == "" {
		return report, ErrDown
	}
	if request.Dir, err = filepath.Abs(dir); err != nil {
		return report, err
	}
	body, _ := json.Marshal(request) // A Request is plain data.
	err = post(ctx, layout.Control, layout.Token, body, &report)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w (its supervisor does not answer: %w)", ErrDown, err)
	}
	if report.Error != "" {
		err = errors.New(report.Error)
	}
	return report, err
}

// post sends the JSON request body to the process that supervises a cluster's nodes, at address,
// and decodes its response into result. token is the secret that authorizes the request.
func post(ctx context.Context, address, token string, body []byte, result *Response) error {
	httpRequest, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address, bytes.NewReader(body))
	if err != nil {
		return err
	}
	httpRequest.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(httpRequest)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if line, _, _ := strings.Cut(string(text), "\n"); response.StatusCode != http.StatusOK {
		return errors.New(cmp.Or(line, response.Status))
	}
	return cmp.Or(err, json.Unmarshal(text, result))
}

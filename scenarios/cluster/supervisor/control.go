package supervisor

import (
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
	"syscall"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// Order is what a supervisor is told to do; the zero value asks for its status.
type Order struct {
	// Dir is the folder of the cluster that is meant; Send fills it in.
	Dir string `json:"dir"`
	// Fault is to strike, or end.
	Fault *sim.Fault `json:"fault,omitempty"`
	// Named are the explicitly named nodes between which links are cut: if one of them does
	// not exist, nothing is cut.
	Named []protocols.NodeID `json:"named,omitempty"`
	// Add has one more node start.
	Add bool `json:"add,omitempty"`
	// Stop is a node to stop gracefully.
	Stop protocols.NodeID `json:"stop,omitempty"`
	// Remove is a node to stop, and to leave out when the cluster is started again.
	Remove protocols.NodeID `json:"remove,omitempty"`
	// Down stops all nodes and the supervisor.
	Down bool `json:"down,omitempty"`
}

// Report is the answer to an order: how things are when it has been carried out.
type Report struct {
	Nodes []ProcessStatus `json:"nodes"`
	Cuts  []network.Pair  `json:"cuts"`
	Error string          `json:"error,omitempty"`
}

// carry carries out an order.
func (s *Supervisor) carry(order Order) error {
	switch err := cmp.Or(s.check(order.Named...), s.check(order.Stop, order.Remove)); {
	case err != nil:
		return err
	case order.Fault != nil:
		return s.InjectFault(*order.Fault)
	case order.Add:
		return s.add()
	case order.Stop != 0:
		return s.signal(order.Stop, syscall.SIGTERM)
	case order.Remove != 0:
		s.signal(order.Remove, syscall.SIGTERM) // fails if it does not run
		return s.update(func(l *Layout) { l.Nodes[order.Remove-1].Removed = true })
	case order.Down: // once that is answered, nothing is written to the folder any more
		s.Close()
		return s.update(func(l *Layout) { l.Control, l.Token = "", "" })
	}
	return nil
}

// Serve takes orders until the context ends or an order says to go down, and then closes
// the supervisor. Anyone who can read cluster.json can give orders.
func (s *Supervisor) Serve(ctx context.Context) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, down := context.WithCancel(ctx)
	defer down()
	token := rand.Text()
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var order Order
		err := json.NewDecoder(io.LimitReader(r.Body, 1<<16)).Decode(&order)
		allowed := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) == 1
		if err != nil || !allowed || !sameFile(order.Dir, s.options.Dir) {
			http.Error(w, "it supervises another folder, of which that one may be a copy", http.StatusForbidden)
			return
		}
		var report Report
		if err := s.carry(order); err != nil {
			report.Error = err.Error()
		}
		report.Nodes, report.Cuts = s.Status(), s.Cuts()
		if json.NewEncoder(w).Encode(report); order.Down {
			down()
		}
	})}
	go server.Serve(listener)
	if err = s.update(func(l *Layout) { l.Control, l.Token = listener.Addr().String(), token }); err == nil {
		<-ctx.Done()
	}
	err = errors.Join(err, s.carry(Order{Down: true}))
	closing, cancel := context.WithTimeout(context.Background(), time.Second) // for the answer under way
	defer cancel()
	server.Shutdown(closing)
	return err
}

// sameFile reports whether two names lead to one file or folder.
func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, also := os.Stat(b)
	return err == nil && also == nil && os.SameFile(one, other)
}

// ErrDown says that no supervisor is running for the folder.
var ErrDown = errors.New("the cluster is down")

// Send gives an order to the supervisor of a folder. The error is ErrDown if there is
// none.
func Send(ctx context.Context, dir string, order Order) (Report, error) {
	var report Report
	layout, err := ReadLayout(dir)
	if err != nil {
		return report, err
	}
	if layout.Control == "" {
		return report, ErrDown
	}
	if order.Dir, err = filepath.Abs(dir); err != nil {
		return report, err
	}
	body, _ := json.Marshal(order) // it is plain data
	said, err := fetch(ctx, http.MethodPost, layout.Control, layout.Token, body)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w (its supervisor does not answer: %w)", ErrDown, err)
	}
	if err == nil {
		err = json.Unmarshal(said, &report)
	}
	if report.Error != "" {
		err = errors.New(report.Error)
	}
	return report, err
}

package cluster

import (
	"bytes"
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
	"slices"
	"sync"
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

// carry carries out an order, except for going down.
func (s *Supervisor) carry(order Order) Report {
	var err error
	stranger := slices.IndexFunc(order.Named, func(id protocols.NodeID) bool { return !s.has(id) })
	switch {
	case stranger >= 0:
		err = s.noNode(order.Named[stranger])
	case order.Fault != nil:
		err = s.InjectFault(*order.Fault)
	case order.Add:
		err = s.add()
	case order.Stop != 0:
		err = s.stop(order.Stop)
	case order.Remove != 0:
		err = s.remove(order.Remove)
	}
	report := Report{Nodes: s.Status(), Cuts: s.Cuts()}
	if err != nil {
		report.Error = err.Error()
	}
	return report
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
	// Once an order to go down is answered, nothing is written to the folder any more.
	end := sync.OnceValue(func() error {
		s.Close()
		s.control("", "")
		return s.layout.write(s.options.Dir)
	})
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) != 1 {
			http.Error(w, "the token is missing", http.StatusForbidden)
			return
		}
		var order Order
		if err := json.NewDecoder(io.LimitReader(r.Body, 1<<16)).Decode(&order); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if !sameFile(order.Dir, s.options.Dir) {
			http.Error(w, "that folder is a copy of the one of this cluster", http.StatusConflict)
			return
		}
		report := s.carry(order)
		if order.Down {
			if err := end(); err != nil {
				report.Error = err.Error()
			}
			report.Nodes = s.Status()
		}
		json.NewEncoder(w).Encode(report)
		if order.Down {
			down()
		}
	})}
	s.control(listener.Addr().String(), token)
	if err := s.layout.write(s.options.Dir); err != nil {
		listener.Close()
		return err
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	<-ctx.Done()
	ended := end()
	closing, cancel := context.WithTimeout(context.Background(), time.Second) // for the answer under way
	defer cancel()
	server.Shutdown(closing)
	<-served
	return ended
}

// sameFile reports whether two names lead to one file or folder.
func sameFile(a, b string) bool {
	one, err := os.Stat(a)
	other, also := os.Stat(b)
	return err == nil && also == nil && os.SameFile(one, other)
}

// control notes where the supervisor takes orders.
func (s *Supervisor) control(address, token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.layout.Control, s.layout.Token = address, token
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
	body, err := json.Marshal(order)
	if err != nil {
		return report, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+layout.Control, bytes.NewReader(body))
	if err != nil {
		return report, err
	}
	request.Header.Set("Authorization", "Bearer "+layout.Token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		if ctx.Err() != nil {
			return report, err
		}
		return report, fmt.Errorf("%w (its supervisor does not answer: %w)", ErrDown, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return report, fmt.Errorf("%w (somebody else answers at its address: %s)", ErrDown, response.Status)
	}
	if err := json.NewDecoder(response.Body).Decode(&report); err != nil {
		return report, err
	}
	if report.Error != "" {
		return report, errors.New(report.Error)
	}
	return report, nil
}

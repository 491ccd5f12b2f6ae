package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5"
)

// postgres is a set of PostgreSQL servers, and their coordinator. It presumes abort, as quorumlab does.
type postgres struct {
	// stops holds a function for each server that runs.
	stops []func()
	// idle holds sets of a connection to each server. A writer needs two, because it does not wait for the second phase.
	idle      chan []*pgx.Conn
	decisions decisionLog
	lastID    atomic.Uint64
	finishing sync.WaitGroup
}

// run runs one of PostgreSQL's programs in dir. They refuse to run as root.
func run(dir, name string, arguments ...string) error {
	folder := *binaries
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin"); folder == "" && len(found) > 0 {
		folder = found[len(found)-1]
	}
	command := exec.Command(filepath.Join(folder, name), arguments...)
	command.Dir = dir
	if os.Geteuid() == 0 {
		owner, err := user.Lookup("postgres")
		if err != nil {
			return err
		}
		uid, _ := strconv.Atoi(owner.Uid)
		gid, _ := strconv.Atoi(owner.Gid)
		command.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
		if err := os.Chown(dir, uid, gid); err != nil {
			return err
		}
	}
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, output)
	}
	return nil
}

// startServer starts a server that is durable by PostgreSQL's defaults, and returns how to connect to it. Its timeout
// for locks ends deadlocks across servers, and equals quorumlab's for votes.
func (p *postgres) startServer(dir, data string, connections int) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	port := listener.Addr().(*net.TCPAddr).Port
	listener.Close()
	if err := run(dir, "initdb", "-D", data, "-U", "bench", "-A", "trust"); err != nil {
		return "", err
	}
	p.stops = append(p.stops, func() { run(dir, "pg_ctl", "stop", "-D", data, "-m", "immediate") })
	options := fmt.Sprintf("-h 127.0.0.1 -p %d -k '' -N %d -c max_prepared_transactions=%[2]d -c lock_timeout=500ms", port, connections+10)
	return fmt.Sprintf("host=127.0.0.1 port=%d user=bench dbname=postgres sslmode=disable", port),
		run(dir, "pg_ctl", "start", "-D", data, "-l", data+".log", "-o", options)
}

func (p *postgres) start(ctx context.Context, dir string, writers int) error {
	sets := make([][]*pgx.Conn, 2*writers)
	for server := range *servers {
		address, err := p.startServer(dir, fmt.Sprint("server", server), len(sets))
		if err != nil {
			return err
		}
		setup := fmt.Sprintf(`CREATE TABLE accounts (id int PRIMARY KEY, balance bigint CHECK (balance >= 0)) WITH (fillfactor = 50);
			INSERT INTO accounts SELECT generate_series(0, %d), %d; ANALYZE accounts;`, *accounts-1, balance)
		for i := range sets {
			conn, err := pgx.Connect(ctx, address)
			if err != nil {
				return err
			}
			if _, err := conn.Exec(ctx, setup+"PREPARE credit (int, int) AS UPDATE accounts SET balance = balance + $2 WHERE id = $1"); err != nil {
				return err
			}
			setup = ""
			sets[i] = append(sets[i], conn)
		}
	}
	p.idle = make(chan []*pgx.Conn, len(sets))
	for _, set := range sets {
		p.idle <- set
	}
	return p.decisions.open(filepath.Join(dir, "decisions"))
}

// transfer needs one round trip for each phase, to both servers at once.
func (p *postgres) transfer(ctx context.Context, _ int, from, to account) error {
	conns := <-p.idle
	id := p.lastID.Add(1)
	branches := [2]account{from, to}
	var votes [2]error
	inParallel(func(i int) {
		_, votes[i] = conns[branches[i].server].Exec(ctx, fmt.Sprintf("BEGIN; EXECUTE credit(%d, %d); PREPARE TRANSACTION '%d'", branches[i].number, 2*i-1, id))
	})
	refusal, decision := errors.Join(votes[:]...), "ROLLBACK"
	if refusal == nil {
		refusal = p.decisions.force(id)
	}
	if refusal == nil {
		decision = "COMMIT"
	}
	p.finishing.Go(func() {
		inParallel(func(i int) {
			statement := fmt.Sprintf("%s PREPARED '%d'", decision, id)
			if votes[i] != nil {
				statement = "ROLLBACK"
			}
			conns[branches[i].server].Exec(ctx, statement) // After an error, sum finds the prepared transaction.
		})
		p.idle <- conns
	})
	return refusal
}

// inParallel calls f(0) and f(1).
func inParallel(f func(int)) {
	var other sync.WaitGroup
	other.Go(func() { f(1) })
	f(0)
	other.Wait()
}

func (p *postgres) sum(ctx context.Context) (sum int, err error) {
	p.finishing.Wait()
	for _, conn := range <-p.idle {
		var part, prepared int
		if err := conn.QueryRow(ctx, "SELECT sum(balance)::bigint, (SELECT count(*) FROM pg_prepared_xacts) FROM accounts").Scan(&part, &prepared); err != nil {
			return 0, err
		}
		if prepared > 0 {
			return 0, fmt.Errorf("%d transactions are still prepared", prepared)
		}
		sum += part
	}
	return sum, nil
}

func (p *postgres) stop() {
	for _, stop := range p.stops {
		stop()
	}
	p.decisions.file.Close()
}

// decisionLog holds the IDs of the committed transactions. Those that arrive during one write share the next (group commit).
type decisionLog struct {
	file *os.File
	// writing is held during a write, and mu guards pending.
	writing, mu sync.Mutex
	pending     *batch
}

// A batch holds the decisions of one write. done is closed when they are durable.
type batch struct {
	records []byte
	done    chan struct{}
	err     error
}

// open fills the file in advance, as both systems do with their logs, so that a write changes no metadata.
func (l *decisionLog) open(name string) (err error) {
	if l.file, err = os.OpenFile(name, os.O_CREATE|os.O_WRONLY|syscall.O_DSYNC, 0o600); err == nil {
		_, err = l.file.WriteAt(make([]byte, 16<<20), 0)
	}
	return err
}

// force returns when the decision to commit is on the disk.
func (l *decisionLog) force(id uint64) error {
	l.mu.Lock()
	isFirst := l.pending == nil
	if isFirst {
		l.pending = &batch{done: make(chan struct{})}
	}
	b := l.pending
	b.records = binary.BigEndian.AppendUint64(b.records, id)
	l.mu.Unlock()
	if isFirst {
		l.writing.Lock()
		l.mu.Lock()
		l.pending = nil
		l.mu.Unlock()
		_, b.err = l.file.Write(b.records)
		l.writing.Unlock()
		close(b.done)
	}
	<-b.done
	return b.err
}

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

var (
	postgresBin = flag.String("postgres", "", "the folder with PostgreSQL's programs")
	kills       = flag.Int("kills", 50, "how often to kill a process")
)

const (
	accounts       = 100 // in each database
	initialBalance = 1000
	clients        = 8
)

// bank is two databases, three coordinators, and what their clients have been told.
type bank struct {
	// processes holds the databases, and then the coordinators.
	processes []*process
	databases []*pgxpool.Pool
	addresses []string

	mutex        sync.Mutex
	acknowledged map[string]Transfer
	refused      int
}

func startBank(t *testing.T) *bank {
	schema, err := os.ReadFile("schema.sql")
	must(t, err)
	b := &bank{acknowledged: map[string]Transfer{}}
	for range 2 {
		server, pool := startPostgres(t, *postgresBin)
		_, err := pool.Exec(t.Context(), fmt.Sprintf("%s INSERT INTO accounts SELECT generate_series(0, %d), %d", schema, accounts-1, initialBalance))
		must(t, err)
		b.processes = append(b.processes, server)
		b.databases = append(b.databases, pool)
	}
	peers := strings.Join([]string{freeAddress(t), freeAddress(t), freeAddress(t)}, ",")
	for _, id := range []string{"1", "2", "3"} {
		address := freeAddress(t)
		b.addresses = append(b.addresses, address)
		b.processes = append(b.processes, startProcess(t, nil, os.Args[0], "-id", id, "-peers", peers, "-dir", t.TempDir(),
			"-listen", address, b.databases[0].Config().ConnString(), b.databases[1].Config().ConnString()))
	}
	return b
}

// send repeats a request at random coordinators until one commits or refuses it, or ctx ends.
func (b *bank) send(ctx context.Context, id string, transfer Transfer) (isCommitted bool) {
	body, _ := json.Marshal(transfer)
	for ticks := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-ticks {
		url := "http://" + b.addresses[rand.N(len(b.addresses))] + "/transfers/" + id
		request, _ := http.NewRequestWithContext(ctx, http.MethodPut, url, bytes.NewReader(body))
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			continue
		}
		response.Body.Close()
		if response.StatusCode != http.StatusServiceUnavailable {
			return response.StatusCode == http.StatusOK
		}
	}
	return false
}

// runClient sends transfers until load ends. It sees the last one through, so that it knows the outcome of each.
func (b *bank) runClient(t *testing.T, load context.Context, client int) {
	for number := 0; load.Err() == nil; number++ {
		id := fmt.Sprint(client, "-", number)
		transfer := Transfer{First: rand.Int32N(accounts), Second: rand.Int32N(accounts), Amount: rand.Int32N(1001) - 500}
		isCommitted := b.send(t.Context(), id, transfer)
		if isCommitted && number%10 == 0 && !b.send(t.Context(), id, transfer) {
			t.Errorf("the transfer %s was acknowledged, but its repetition was not", id)
		}
		b.mutex.Lock()
		if isCommitted {
			b.acknowledged[id] = transfer
		} else {
			b.refused++
		}
		b.mutex.Unlock()
	}
}

func (b *bank) countAcknowledged() int {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return len(b.acknowledged)
}

func (b *bank) awaitTransfers(t *testing.T) {
	goal := b.countAcknowledged() + 100
	await(t, "more transfers", func() bool { return b.countAcknowledged() >= goal })
}

// isSettled reports whether no database has a prepared transaction, and the coordinators have forgotten all attempts.
func (b *bank) isSettled(ctx context.Context) bool {
	for _, db := range b.databases {
		var prepared int
		if err := db.QueryRow(ctx, "SELECT count(*) FROM pg_prepared_xacts").Scan(&prepared); err != nil || prepared > 0 {
			return false
		}
	}
	response, err := http.Get("http://" + b.addresses[0] + "/decisions")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	var state Decisions
	return json.NewDecoder(response.Body).Decode(&state) == nil && len(state.Open) == 0
}

func selectColumn[T any](t *testing.T, db *pgxpool.Pool, query string) []T {
	rows, _ := db.Query(t.Context(), query)
	column, err := pgx.CollectRows(rows, pgx.RowTo[T])
	must(t, err)
	return column
}

// checkDatabases checks that each database has applied the acknowledged transfers once, and no others. That keeps the sum.
func (b *bank) checkDatabases(t *testing.T) {
	want := [2][]int32{slices.Repeat([]int32{initialBalance}, accounts), slices.Repeat([]int32{initialBalance}, accounts)}
	for _, transfer := range b.acknowledged {
		want[0][transfer.First] -= transfer.Amount
		want[1][transfer.Second] += transfer.Amount
	}
	for side, db := range b.databases {
		ids := selectColumn[string](t, db, `SELECT id FROM transfers ORDER BY id COLLATE "C"`)
		if !slices.Equal(ids, slices.Sorted(maps.Keys(b.acknowledged))) {
			t.Errorf("the %d transfers in database %d are not the %d acknowledged ones", len(ids), side, len(b.acknowledged))
		}
		if got := selectColumn[int32](t, db, "SELECT balance FROM accounts ORDER BY id"); !slices.Equal(got, want[side]) {
			t.Errorf("database %d has the balances\n%v, want\n%v", side, got, want[side])
		}
	}
}

func (b *bank) countRecoveries(t *testing.T, isCommitted bool) (count int) {
	for _, p := range b.processes[2:] {
		log, err := os.ReadFile(p.log.Name())
		must(t, err)
		count += bytes.Count(log, fmt.Append(nil, "committed=", isCommitted))
	}
	return count
}

func TestTransfersSurviveKills(t *testing.T) {
	if *postgresBin == "" {
		t.Skip("-postgres names no folder with PostgreSQL's programs")
	}
	b := startBank(t)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	load, endLoad := context.WithCancel(t.Context())
	defer endLoad()
	for client := range clients {
		running.Go(func() { b.runClient(t, load, client) })
	}
	for kill := range *kills {
		b.awaitTransfers(t)
		victim := b.processes[kill%len(b.processes)]
		victim.kill(t)
		victim.start(t)
	}
	b.awaitTransfers(t)
	endLoad()
	running.Wait()
	await(t, "the recovery", func() bool { return b.isSettled(t.Context()) })
	commits := b.countRecoveries(t, true)
	aborts := b.countRecoveries(t, false)
	t.Logf("%d kills, %d transfers, %d refusals; the recovery finished %d commits and %d aborts", *kills, len(b.acknowledged), b.refused, commits, aborts)
	if commits == 0 || aborts == 0 || b.refused == 0 {
		t.Error("the run has not exercised both kinds of recovery and a refusal")
	}

	// Kills seldom make a PREPARE land after its attempt is over, so this one is planted.
	_, err := b.databases[0].Exec(t.Context(), "BEGIN; UPDATE accounts SET balance = balance + 1; PREPARE TRANSACTION 'pgtransfer-0-1'")
	must(t, err)
	await(t, "the rollback of a late PREPARE", func() bool { return b.isSettled(t.Context()) })
	b.checkDatabases(t)
}

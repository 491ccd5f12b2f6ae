package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// These are PostgreSQL's codes for errors.
const (
	foreignKeyViolation = "23503"
	uniqueViolation     = "23505"
	checkViolation      = "23514"
	undefinedObject     = "42704"
)

func codeOf(err error) string {
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok {
		return failure.Code
	}
	return ""
}

// database is one of the two participants.
type database struct {
	// prefix and the number of an attempt make the name of a prepared transaction, which must be unique in the whole server.
	prefix string
	// The pools are separate, or else all connections could wait for a lock whose holder needs a connection to commit.
	preparing, finishing *pgxpool.Pool
}

// openDatabase does not connect yet, so a coordinator can start while a database is down.
func openDatabase(ctx context.Context, side int, address string) (*database, error) {
	config, err := pgxpool.ParseConfig(address)
	if err != nil {
		return nil, err
	}
	// A crashed coordinator's locks stay until the recovery, and those who wait for them must not use up the pool.
	config.ConnConfig.RuntimeParams["lock_timeout"] = "1s"
	// The recovery cannot end a transaction that its coordinator has left before PREPARE.
	config.ConnConfig.RuntimeParams["idle_in_transaction_session_timeout"] = "5s"
	db := &database{prefix: fmt.Sprintf("pgtransfer-%d-", side)}
	if db.preparing, err = pgxpool.NewWithConfig(ctx, config.Copy()); err != nil {
		return nil, err
	}
	db.finishing, err = pgxpool.NewWithConfig(ctx, config)
	return db, err
}

// prepare adds an amount to an account in a prepared transaction. After an error, that may exist nevertheless, or appear later.
//
// The transfer's ID is inserted in the same transaction. A second attempt therefore waits for the first, and fails if that commits.
func (db *database) prepare(ctx context.Context, attempt uint64, id string, account int32, amount int64) error {
	conn, err := db.preparing.Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	var batch pgx.Batch
	batch.Queue("BEGIN")
	batch.Queue("INSERT INTO transfers VALUES ($1, $2, $3)", id, account, amount)
	batch.Queue("UPDATE accounts SET balance = balance + $2 WHERE id = $1", account, amount)
	if err := conn.SendBatch(ctx, &batch).Close(); err != nil {
		conn.Exec(ctx, "ROLLBACK") // If this fails too, Release closes the connection.
		return err
	}
	_, err = conn.Exec(ctx, fmt.Sprintf("PREPARE TRANSACTION '%s%d'", db.prefix, attempt))
	return err
}

// finish carries out a decision. It is no error if there is no such transaction, since somebody else may have been faster.
func (db *database) finish(ctx context.Context, decision Result) error {
	verb := "ROLLBACK"
	if decision.IsCommitted {
		verb = "COMMIT"
	}
	_, err := db.finishing.Exec(ctx, fmt.Sprintf("%s PREPARED '%s%d'", verb, db.prefix, decision.Attempt))
	if codeOf(err) == undefinedObject {
		return nil
	}
	return err
}

// listPrepared returns the attempts that have a prepared transaction here.
func (db *database) listPrepared(ctx context.Context) ([]uint64, error) {
	const query = `SELECT substr(gid, length($1) + 1)::bigint FROM pg_prepared_xacts
		WHERE database = current_database() AND starts_with(gid, $1)`
	rows, _ := db.finishing.Query(ctx, query, db.prefix) // CollectRows returns the error.
	return pgx.CollectRows(rows, pgx.RowTo[uint64])
}

// Command pgtransfer is one of several coordinators that keep transfers between two PostgreSQL databases atomic. See README.md.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"quorumlab/network/replica"
	"strings"
)

func main() {
	id := flag.Uint("id", 0, "this coordinator's position in -peers, from 1")
	peers := flag.String("peers", "", "the addresses at which the coordinators reach each other, separated by commas")
	dir := flag.String("dir", "", "the folder for this coordinator's log")
	listen := flag.String("listen", "localhost:8080", "the address for clients")
	flag.Parse()
	if flag.NArg() != 2 {
		log.Fatal("usage: pgtransfer -id N -peers A,B,C -dir FOLDER [-listen ADDRESS] FIRST-DATABASE SECOND-DATABASE")
	}
	config := replica.Config{Protocol: replica.Raft, ID: replica.ID(*id), Dir: *dir, Peers: replica.Peers{}}
	for i, address := range strings.Split(*peers, ",") {
		config.Peers[replica.ID(i+1)] = address
	}
	r, err := replica.Open(NewDecisions, config)
	if err != nil {
		log.Fatal(err)
	}
	c := &coordinator{replica: r}
	for side, address := range flag.Args() {
		if c.databases[side], err = openDatabase(context.Background(), side, address); err != nil {
			log.Fatal(err)
		}
	}
	http.HandleFunc("PUT /transfers/{id}", c.serveTransfer)
	http.HandleFunc("GET /decisions", c.serveDecisions)
	go func() { log.Fatal(http.ListenAndServe(*listen, nil)) }()
	go c.recoverWhileLeading(context.Background())
	<-r.Done()
	log.Fatal(r.Err())
}

func (c *coordinator) serveTransfer(w http.ResponseWriter, request *http.Request) {
	var transfer Transfer
	decoder := json.NewDecoder(http.MaxBytesReader(w, request.Body, 1024))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&transfer); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	// The attempt goes on if the client hangs up, so that its locks need not wait for the recovery.
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := c.transfer(ctx, request.PathValue("id"), transfer)
	switch {
	case codeOf(err) == checkViolation:
		http.Error(w, "the balance is too low", http.StatusConflict)
	case codeOf(err) == foreignKeyViolation:
		http.Error(w, "there is no such account", http.StatusConflict)
	case err != nil:
		http.Error(w, "repeat the request with the same ID: "+err.Error(), http.StatusServiceUnavailable)
	}
}

func (c *coordinator) serveDecisions(w http.ResponseWriter, request *http.Request) {
	state, err := c.readState(request.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	json.NewEncoder(w).Encode(state)
}

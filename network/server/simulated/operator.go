package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"time"

	"quorumlab/network/wasi/wasinet"
)

// adminLogin is the name and password of the admin port.
const adminLogin = "operator:secret"

// httpRequest returns the text of an operator's GET request for a path.
func httpRequest(path string) string {
	login := base64.StdEncoding.EncodeToString([]byte(adminLogin))
	return "GET " + path + " HTTP/1.0\r\nHost: localhost\r\nAuthorization: Basic " + login + "\r\n\r\n"
}

// operatorRequests lists what an operator asks its server, and how a good answer begins.
var operatorRequests = []struct{ port, request, answer string }{
	{adminPort, httpRequest("/readyz"), "HTTP/1.0 200"},
	{adminPort, httpRequest("/v1/status"), "HTTP/1.0 200"},
	{adminPort, httpRequest("/metrics"), "HTTP/1.0 200"},
	{adminPort, httpRequest("/backup"), "HTTP/1.0 200"},
	{clientPort, "srvr", "Zookeeper version"},
}

// operate sends the requests of an operator in turn, for ever. It repeats a request until that
// succeeds.
func (m *machine) operate() {
	health := m.newHealth("admin", 1)
	for turn := rand.N(len(operatorRequests)); ; {
		time.Sleep(500*time.Millisecond + rand.N(3*time.Second))
		r := operatorRequests[turn%len(operatorRequests)]
		answer := exchange("localhost"+r.port, r.request)
		if health.record(bytes.HasPrefix(answer, []byte(r.answer))); health.isHealthy() {
			turn++
		} else {
			fmt.Fprintf(os.Stderr, "the operator's request %.16q got the answer %.40q\n", r.request, answer)
		}
	}
}

// exchange sends a request, and returns all that the server sends before it closes the connection.
// It returns nil if that fails, or takes more than two seconds.
func exchange(address, request string) []byte {
	conn, err := wasinet.Dial(context.Background(), address)
	if err != nil {
		return nil
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(2 * time.Second))
	conn.Write([]byte(request)) // If this fails, so does the read.
	answer, err := io.ReadAll(conn)
	if err != nil {
		return nil
	}
	return answer
}

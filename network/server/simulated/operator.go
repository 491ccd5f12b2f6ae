package main

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"time"

	"quorumlab/network/wasi/wasinet"
)

// operatorRequests lists what an operator asks its server, and how a good answer begins.
var operatorRequests = []struct{ port, request, answer string }{
	{adminPort, "GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n", "HTTP/1.0 200"},
	{adminPort, "GET /v1/status HTTP/1.0\r\nHost: localhost\r\n\r\n", "HTTP/1.0 200"},
	{adminPort, "GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n", "HTTP/1.0 200"},
	{adminPort, "GET /backup HTTP/1.0\r\nHost: localhost\r\n\r\n", "HTTP/1.0 200"},
	{clientPort, "srvr", "Zookeeper version"},
}

// operate sends the requests of an operator in turn, for ever. It repeats a request until that
// succeeds.
func (m *machine) operate() {
	health := m.newHealth("admin", 1)
	for turn := rand.N(len(operatorRequests)); ; {
		time.Sleep(500*time.Millisecond + rand.N(3*time.Second))
		r := operatorRequests[turn%len(operatorRequests)]
		if health.record(bytes.HasPrefix(exchange("localhost"+r.port, r.request), []byte(r.answer))); health.isHealthy() {
			turn++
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

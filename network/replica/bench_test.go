package replica_test

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"quorumlab/network/replica"
)

// BenchmarkSubmit writes at the leader of three replicas. The folder replicabench compares that with other libraries.
func BenchmarkSubmit(b *testing.B) {
	for _, protocol := range []replica.Protocol{replica.Raft, replica.Zab, replica.Paxos} {
		for _, writers := range []int{1, 64} {
			b.Run(fmt.Sprint(protocol, "/", writers), func(b *testing.B) {
				c := newCluster(b, protocol, 3)
				c.template.Tick, c.template.Log = 0, slog.New(slog.DiscardHandler)
				id, _ := c.open(1, 2, 3).awaitLeader()
				command := Append{Name: strings.Repeat("x", 100)}
				var submitted atomic.Int64
				var all sync.WaitGroup
				b.ReportAllocs()
				b.ResetTimer()
				for range writers {
					all.Go(func() {
						for submitted.Add(1) <= int64(b.N) {
							if _, err := c.replicas[id].Submit(c.ctx, command); err != nil {
								b.Error(err)
							}
						}
					})
				}
				all.Wait()
			})
		}
	}
}

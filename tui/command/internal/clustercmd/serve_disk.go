package clustercmd

import (
	"context"
	"errors"
	"time"

	"quorumlab/network/tcp"
)

// shutdownStallMax is how long a node that was told to stop waits for one fsync.
const shutdownStallMax = 3 * time.Second

// runUnlessDiskHangs calls run, which must return once the context has ended. If a hung disk keeps
// it from returning then, run is abandoned so that the process can exit. That is as safe as a crash.
func (s *server) runUnlessDiskHangs(ctx context.Context, run func(context.Context) error) error {
	monitoring, stop := context.WithCancel(context.Background())
	defer stop()
	go s.disk.Run(monitoring)

	result := make(chan error, 2)
	go func() { result <- run(ctx) }()
	defer context.AfterFunc(ctx, func() {
		for tcp.Rest(monitoring, shutdownStallMax/10) {
			if stats := s.disk.Stats(); stats.Outstanding >= shutdownStallMax {
				s.log.Error("the node exits without waiting for its fsync", "file", stats.File)
				result <- failure(errors.New(stats.Describe() + "\n  hint: nothing that was acknowledged is lost; repair the disk, then start the node again"))
				return
			}
		}
	})()
	return <-result
}

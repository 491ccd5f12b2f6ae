package admin

import "time"

// timeoutMin is the shortest time that a readiness probe allows the disk, or a read. It keeps
// a node with very short timeouts from flapping in and out of a load balancer.
const timeoutMin = time.Second

// readyTimeout is how soon a node that is ready answers a read. Slow links need long timeouts
// between nodes, so it grows with those.
func (d *Door) readyTimeout() time.Duration { return max(timeoutMin, d.config.FailureTimeout/4) }

// DiskStall describes an fsync that has been outstanding for as long as the other nodes wait for
// this one. It returns "" if there is none.
func (d *Door) DiskStall() string {
	if stats := d.config.Disk.Stats(); stats.Outstanding >= max(timeoutMin, d.config.FailureTimeout) {
		return stats.Describe()
	}
	return ""
}

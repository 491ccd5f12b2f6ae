package admin

import (
	"cmp"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/internal/metric"
	"quorumlab/network/wal"
)

// writeDiskMetrics writes the gauges of the space that the node's folders take and have left.
// Their label is "data" or "log". The gauges of one name are reported in a row, as Prometheus requires.
func (s *Service) writeDiskMetrics(write realnode.MetricWriter) {
	if s.config.Data == "" {
		return
	}
	type fileSystem struct {
		folder          string
		size, available float64
	}
	var fileSystems []fileSystem
	for _, f := range []struct{ name, path string }{{"data", s.config.Data}, {"log", cmp.Or(s.config.DataLog, s.config.Data)}} {
		if f.name == "log" && f.path == s.config.Data {
			continue // A sum over the folders must not count a file twice.
		}
		write(gauge, prefix+"disk_used_bytes", float64(metric.FolderSize(f.path)), "Size of the node's files in the folder.", "folder", f.name)
		if size, available, err := metric.DiskSpace(f.path); err == nil {
			fileSystems = append(fileSystems, fileSystem{f.name, size, available})
		}
	}
	for _, f := range fileSystems {
		write(gauge, prefix+"disk_size_bytes", f.size, "Size of the file system that holds the folder.", "folder", f.folder)
	}
	for _, f := range fileSystems {
		write(gauge, prefix+"disk_available_bytes", f.available, "Space that is left in the file system that holds the folder.", "folder", f.folder)
	}
}

// oldestHistory returns the earliest moment that can be read from the node's folders, or the zero time.
func (s *Service) oldestHistory() time.Time {
	if s.config.Store != TreeStore || s.config.Data == "" {
		return time.Time{}
	}
	return wal.OldestHistory(s.config.Data, s.config.DataLog).UTC()
}

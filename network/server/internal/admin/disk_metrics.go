package admin

import (
	"cmp"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/wal"
)

// reportDiskUse calls report for each gauge of the space that the node's folders take and have left.
// folder is "data" or "log". The gauges of one name are reported in a row, as Prometheus requires.
func (s *Service) reportDiskUse(report func(name, help, folder string, bytes float64)) {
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
		report("disk_used_bytes", "Size of the node's files in the folder.", f.name, float64(metric.FolderSize(f.path)))
		if size, available, err := metric.DiskSpace(f.path); err == nil {
			fileSystems = append(fileSystems, fileSystem{f.name, size, available})
		}
	}
	for _, f := range fileSystems {
		report("disk_size_bytes", "Size of the file system that holds the folder.", f.folder, f.size)
	}
	for _, f := range fileSystems {
		report("disk_available_bytes", "Space that is left in the file system that holds the folder.", f.folder, f.available)
	}
}

// oldestHistory returns the earliest moment that can be read from the node's folders, or the zero time.
func (s *Service) oldestHistory() time.Time {
	if s.config.Store != TreeStore || s.config.Data == "" {
		return time.Time{}
	}
	return wal.OldestHistory(s.config.Data, s.config.DataLog).UTC()
}

package server

import (
	"cmp"
	"log/slog"
	"math"
	"strconv"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
)

// memoryParameters returns the defaults of those parameters of ZooKeeper's service that follow the given bytes
// of memory, which are 0 if they are unknown, or that follow another limit.
func memoryParameters(config *nodeconfig.Config, memoryBytes uint64) map[string]string {
	const watchShare, watchMebibytesMin, requestMebibytesMin = 4, 16, 128
	values := map[string]string{"requestMemory": strconv.Itoa(max(requestMebibytesMin, config.DriverLimits().MaxRequestBytes>>20*2))}
	if memoryBytes > 0 {
		values["watchMemory"] = strconv.FormatUint(max(watchMebibytesMin, memoryBytes>>20/watchShare), 10)
	}
	return values
}

// retention returns which old snapshots and logs the server keeps.
func (s *server) retention() wal.Retention {
	const snapshotsMin, bytesByDefault = 3, 256 << 20
	c := s.config
	r := wal.Retention{Snapshots: max(snapshotsMin, c.Autopurge.SnapRetainCount)}
	switch hours := c.Autopurge.PurgeInterval; {
	case hours == nil:
		r.Bytes = bytesByDefault
	case *hours == 0:
		r.Snapshots = math.MaxInt
	default:
		r.Interval = time.Duration(min(int64(*hours), math.MaxInt64/int64(time.Hour))) * time.Hour
	}
	warnings := tcp.NewLimitedLog(s.log, slog.LevelWarn, "old snapshots and logs are purged early, because the disk is almost full", 1)
	r.IsDiskShort = func(snapshotBytes int64) bool {
		for _, folder := range []string{c.Data, cmp.Or(c.DataLog, c.Data)} {
			if size, available, err := metric.DiskSpace(folder); err == nil && available < max(min(size/4, 8<<30), 2*float64(snapshotBytes)) {
				warnings.Log("folder", folder)
				return true
			}
		}
		return false
	}
	return r
}

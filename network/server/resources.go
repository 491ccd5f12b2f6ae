package server

import (
	"cmp"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"time"

	"quorumlab/network/server/internal/capacity"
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
	const memoryIfUnknown = 8 << 30
	disk := min(diskBytes(config.Data), diskBytes(cmp.Or(config.DataLog, config.Data)))
	values["treeQuota"] = strconv.FormatInt(capacity.Quota(cmp.Or(memoryBytes, memoryIfUnknown), disk), 10)
	return values
}

// diskBytes returns the size of the disk of a folder, which need not exist yet. It is the largest number if that is unknown.
func diskBytes(folder string) uint64 {
	size, _, err := metric.DiskSpace(folder)
	if parent := filepath.Dir(folder); err != nil && parent != folder {
		return diskBytes(parent)
	}
	return cmp.Or(uint64(size), math.MaxUint64)
}

// limitMemory does what WithMemoryLimit says.
func (s *server) limitMemory() {
	if bytes := heapLimit(availableMemory()); s.limitsMemory && bytes > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(min(bytes, math.MaxInt64)))
		s.log.Info("garbage is collected early enough to stay within the memory", "limit_mib", bytes>>20, "hint", "GOMEMLIMIT sets another limit")
	}
}

// retention returns which old snapshots and logs the server keeps.
func (s *server) retention() wal.Retention {
	const snapshotsMin, bytesByDefault = 3, 256 << 20
	c := s.config
	r := wal.Retention{Snapshots: max(snapshotsMin, c.Autopurge.SnapRetainCount), Bytes: bytesByDefault}
	if c.Autopurge.SnapRetainCount > 0 || c.Autopurge.PurgeInterval != nil {
		// ZooKeeper's snapshots are further apart than this server's: by up to snapCount writes, or 6 GiB of its log.
		const snapCountByDefault, logBytesMax = 100_000, 6 << 30
		snapshots := int64(min(r.Snapshots, 1<<30))
		r.Records = uint64(snapshots) * uint64(cmp.Or(c.Autopurge.SnapCount, snapCountByDefault))
		r.RecordsBytesMax = snapshots * logBytesMax
	}
	switch hours := c.Autopurge.PurgeInterval; {
	case hours == nil:
	case *hours == 0:
		r.Snapshots = math.MaxInt
	default:
		r.Interval = time.Duration(min(*hours*float64(time.Hour), math.MaxInt64/2))
	}
	warnings := tcp.NewLimitedLog(s.log, slog.LevelWarn, "the disk is almost full, so fewer old snapshots and logs are kept", 1)
	r.IsDiskShort = func(snapshotBytes, historyBytes int64) bool {
		for _, folder := range []string{c.Data, cmp.Or(c.DataLog, c.Data)} {
			size, available, err := metric.DiskSpace(folder)
			if err == nil && available < diskReserve(size, snapshotBytes, historyBytes) {
				if historyBytes < math.MaxInt64 {
					warnings.Log("folder", folder)
				}
				return true
			}
		}
		return false
	}
	return r
}

// diskReserve returns how many bytes of a disk must be free for a history to be kept. A history that is small beside the free
// space stays, even if other programs fill most of the disk: removing it would help nobody.
func diskReserve(diskBytes float64, snapshotBytes, historyBytes int64) float64 {
	const reserveMin, reserveMax = 512 << 20, 8 << 30
	reserve := min(max(reserveMin, 4*float64(historyBytes)), reserveMax, diskBytes/4)
	return max(reserve, 2*float64(snapshotBytes))
}

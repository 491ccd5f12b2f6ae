package server

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"
)

// heapLimit returns the soft limit of the Go runtime for a process that may use the given bytes. The last fifth is for
// the program itself and for the kernel's buffers.
func heapLimit(bytes uint64) uint64 { return bytes / 5 * 4 }

// UseFreeMemory is WithMemoryLimit for a tool that may share a container with a server. Until stop is called, the soft
// limit follows the memory that the other processes leave free. If that does not suffice, onShortage is called before the
// kernel has to kill anything, and should end the process.
func UseFreeMemory(onShortage func(error)) (stop func()) {
	const (
		gcPercent = 25 // A tree has few pointers, so collections are cheap.
		interval  = 10 * time.Millisecond
		reserve   = 32 << 20 // This is more than a process fills in an interval.
	)
	// If memory runs out all the same, the kernel would otherwise choose the largest process, which is the server.
	os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	formerPercent, formerLimit := debug.SetGCPercent(gcPercent), debug.SetMemoryLimit(-1)
	stopped := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for ticks := time.Tick(interval); ; {
			own, free := heldMemory(), freeMemory(os.DirFS("/"))
			if free < reserve {
				onShortage(fmt.Errorf("the memory does not suffice: this command has taken %d MiB, and only %d MiB are still free\n"+
					"  hint: run it outside the server's container, if need be on a copy of the files; make that copy at once, because a server purges old ones", own>>20, free>>20))
				return
			}
			debug.SetMemoryLimit(int64(heapLimit(own + free)))
			select {
			case <-ticks:
			case <-stopped:
				return
			}
		}
	})
	return func() {
		close(stopped)
		watcher.Wait()
		debug.SetGCPercent(formerPercent)
		debug.SetMemoryLimit(formerLimit)
	}
}

// heldMemory returns the bytes that count towards the soft limit of the Go runtime.
func heldMemory() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}

// cgroupVersions says where Linux shows the memory of a cgroup. used names the counters of what it cannot reclaim.
var cgroupVersions = []struct{ controller, mount, limit, used string }{
	{":memory:", "sys/fs/cgroup/memory", "memory.limit_in_bytes", "total_rss total_shmem"},
	{"0::", "sys/fs/cgroup", "memory.max", "anon shmem sock slab_unreclaimable pagetables"},
}

// freeMemory returns the bytes that neither the machine nor any cgroup around this process has given out, not counting
// cached files. It is huge if that is unknown.
func freeMemory(root fs.FS) uint64 {
	const unlimited = math.MaxInt64 / 2
	read := func(name string) string {
		content, _ := fs.ReadFile(root, name)
		return string(content)
	}
	free := uint64(unlimited)
	if kibibytes, isKnown := numberAfter(read("proc/meminfo"), "MemAvailable:"); isKnown {
		free = kibibytes << 10
	}
	groups := read("proc/self/cgroup")
	for _, version := range cgroupVersions {
		_, group, _ := strings.Cut(groups, version.controller)
		group, _, _ = strings.Cut(group, "\n")
		// A container may see its own cgroup at the mount point, whatever the path says.
		for folder := path.Join(version.mount, group); strings.HasPrefix(folder, version.mount); folder = path.Dir(folder) {
			limit, err := strconv.ParseUint(strings.TrimSpace(read(path.Join(folder, version.limit))), 10, 64)
			if err != nil || limit >= unlimited {
				continue
			}
			counters := read(path.Join(folder, "memory.stat"))
			for name := range strings.FieldsSeq(version.used) {
				used, _ := numberAfter(counters, name)
				limit -= min(limit, used)
			}
			free = min(free, limit)
		}
	}
	return free
}

// numberAfter returns the number in the line of text that begins with name.
func numberAfter(text, name string) (number uint64, isFound bool) {
	_, rest, _ := strings.Cut("\n"+text, "\n"+name+" ")
	_, err := fmt.Sscan(rest, &number)
	return number, err == nil
}

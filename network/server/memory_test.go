package server

import (
	"testing"
	"testing/fstest"
)

func TestFreeMemoryIsTheLeastThatAnyLimitLeaves(t *testing.T) {
	const v1, v2 = "sys/fs/cgroup/memory/", "sys/fs/cgroup/"
	for name, test := range map[string]struct {
		files map[string]string
		free  uint64
	}{
		"no limit": {map[string]string{"proc/self/cgroup": "0::/a\n", v2 + "a/memory.max": "max\n"}, 4096},
		"a slice around a service": {map[string]string{
			"proc/self/cgroup":    "0::/a/b\n",
			v2 + "a/b/memory.max": "900\n", v2 + "a/b/memory.stat": "anon 100\n",
			v2 + "a/memory.max": "1000\n", v2 + "a/memory.stat": "anon_thp 7\nanon 600\nfile 350\nshmem 50\n",
		}, 350},
		"Docker with version 1": {map[string]string{
			"proc/self/cgroup":           "5:cpu:/other\n4:memory:/docker/1f\n0::/\n",
			v1 + "memory.limit_in_bytes": "1000\n", v1 + "memory.stat": "total_cache 300\ntotal_rss_huge 1\ntotal_rss 700\n",
		}, 300},
		"beyond the limit": {map[string]string{"proc/self/cgroup": "0::/\n", v2 + "memory.max": "10\n", v2 + "memory.stat": "anon 11\n"}, 0},
	} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal:  9 kB\nMemAvailable:   4 kB\n")}}
		for name, content := range test.files {
			root[name] = &fstest.MapFile{Data: []byte(content)}
		}
		if free := freeMemory(root); free != test.free {
			t.Errorf("%s: %d bytes are free, expected %d", name, free, test.free)
		}
	}
}

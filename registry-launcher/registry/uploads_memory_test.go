// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"testing"
	"testing/fstest"
)

func TestMemoryIsThatOfTheTightestLimit(t *testing.T) {
	root := fstest.MapFS{}
	for _, step := range []struct {
		name, text string
		expected   memory
	}{
		{"proc/self/cgroup", "4:memory:/hidden\n1:name=systemd:/\n0::/a.slice/b.service\n", memory{unlimited, unlimited}},
		{"proc/meminfo", "MemTotal:   8 kB\nMemFree:  1 kB\nMemAvailable:   4 kB\n", memory{8192, 4096}},
		{"proc/spl/kstat/zfs/arcstats", "c_min  4  100\nhdr_size  4  7\nsize  4  1004\n", memory{8192, 5000}},
		{"sys/fs/cgroup/a.slice/b.service/memory.max", "max\n", memory{8192, 5000}},
		{"sys/fs/cgroup/a.slice/b.service/memory.high", "7000\n", memory{7000, 5000}},
		{"sys/fs/cgroup/a.slice/memory.max", "6000\n", memory{6000, 5000}},
		{"sys/fs/cgroup/a.slice/memory.stat", "anon 2000\nfile 3000\n", memory{6000, 4000}},
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n", memory{6000, 4000}},
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n", memory{3000, 3000}},
		{"sys/fs/cgroup/memory/memory.stat", "rss 1\ntotal_rss 500\n", memory{3000, 2500}},
	} {
		root[step.name] = &fstest.MapFile{Data: []byte(step.text)}
		if actual := readMemory(root); actual != step.expected {
			t.Errorf("with %s: %v, expected %v", step.name, actual, step.expected)
		}
	}
}

// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"io/fs"
	"math"
	"path"
	"strconv"
	"strings"
)

// memory is in bytes, and follows the rules of supervisord/base/os/memory.h.
type memory struct{ total, available int64 }

const unlimited = math.MaxInt64 / 2

// By the list of controllers in /proc/self/cgroup, which is empty for version 2.
var cgroupVersions = map[string]struct {
	usedLabel  string
	limitFiles []string
}{
	"":       {"anon ", []string{"memory.max", "memory.high"}},
	"memory": {"total_rss ", []string{"memory.limit_in_bytes"}},
}

// readBytes returns the number at the end of the line that begins with the label.
func readBytes(root fs.FS, name, label string, fallback int64) int64 {
	text, _ := fs.ReadFile(root, name)
	_, rest, _ := strings.Cut("\n"+string(text), "\n"+label)
	line, _, _ := strings.Cut(rest, "\n")
	line, isKiB := strings.CutSuffix(line, " kB")
	number, err := strconv.ParseInt(line[strings.LastIndex(line, " ")+1:], 10, 64)
	if err != nil {
		return fallback
	}
	if isKiB {
		return number << 10
	}
	return number
}

// applyCgroup lowers the amounts to the limits of a cgroup and its ancestors.
func (amount *memory) applyCgroup(root fs.FS, controller, group string) {
	version, directory := cgroupVersions[controller], path.Join("sys/fs/cgroup", controller, group)
	for _, name := range version.limitFiles {
		if limit := readBytes(root, directory+"/"+name, "", unlimited); limit < unlimited {
			used := readBytes(root, directory+"/memory.stat", version.usedLabel, 0)
			*amount = memory{min(amount.total, limit), min(amount.available, limit-used)}
		}
	}
	if parent := path.Dir(group); parent != group {
		amount.applyCgroup(root, controller, parent)
	}
}

func readMemory(root fs.FS) memory {
	const meminfo, zfs = "proc/meminfo", "proc/spl/kstat/zfs/arcstats"
	amount := memory{readBytes(root, meminfo, "MemTotal:", unlimited), readBytes(root, meminfo, "MemAvailable:", unlimited)}
	amount.available += max(0, readBytes(root, zfs, "size ", 0)-readBytes(root, zfs, "c_min ", 0))
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.SplitSeq(string(groups), "\n") {
		if fields := strings.SplitN(line, ":", 3); len(fields) == 3 {
			amount.applyCgroup(root, fields[1], fields[2])
		}
	}
	return amount
}

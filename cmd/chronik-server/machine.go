package main

import (
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

// describeMachine returns what the node may use. procs is GOMAXPROCS, and heap the soft memory limit of the
// runtime, which is huge if there is none.
func describeMachine(read reader, procs int, heap int64) broker.Machine {
	if available := availableMemory(read); heap > available && available > 0 {
		heap = int64(heapShare * float64(available))
	} else if heap == math.MaxInt64 {
		heap = 0
	}
	return broker.Machine{Cores: availableCores(read, procs), Memory: config.Size(heap)}
}

// availableCores lowers procs to the smallest CPU quota, rounded up. The runtime knows the quota of the
// process's own cgroup, but not those above it, and ignores it if GOMAXPROCS is set.
func availableCores(read reader, procs int) int {
	for _, file := range cgroupFiles(read, cpuHierarchies) {
		text, err := read(file)
		if err != nil {
			continue
		}
		fields := strings.Fields(string(text)) // version 2 has the quota and the period in one file
		if len(fields) == 1 {
			period, _ := read(path.Join(path.Dir(file), "cpu.cfs_period_us")) // Without it, no quota counts.
			fields = append(fields, strings.Fields(string(period))...)
		}
		if len(fields) != 2 {
			continue
		}
		quota, _ := strconv.ParseFloat(fields[0], 64) // "max" is no number, and version 1 says -1
		if period, _ := strconv.ParseFloat(fields[1], 64); quota > 0 && period > 0 {
			procs = int(min(float64(procs), math.Ceil(quota/period)))
		}
	}
	return procs
}

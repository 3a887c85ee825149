package main

import (
	"os"
	"testing"
)

const aMachine = "MemFree: 1 kB\nMemTotal:       4194304 kB\n" // 4 GiB

// What the kernel says of where cgroups are mounted.
const (
	unified = "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
	split   = "32 2 254:0 / / rw,relatime - ext4 /dev/vda rw\n" +
		"36 32 0:32 / /sys/fs/cgroup/cpu rw,relatime - cgroup cgroup rw,cpu\n" +
		"40 32 0:36 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory\n" +
		"46 32 0:42 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw\n"
)

func TestTheSmallestBoundOfMemoryCounts(t *testing.T) {
	for name, one := range map[string]struct {
		files map[string]string
		want  int64 // MiB
	}{
		"nothing known": {nil, 0},
		"a machine":     {map[string]string{memoryInfoFile: aMachine}, 4096},
		"no bound": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/\n", mountsFile: unified,
			"/sys/fs/cgroup/memory.max": "max\n",
		}, 4096},
		"a container with a namespace": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/\n", mountsFile: unified,
			"/sys/fs/cgroup/memory.max": "536870912\n",
		}, 512},
		"a service of systemd": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/system.slice/chronik.service\n", mountsFile: unified,
			"/sys/fs/cgroup/system.slice/memory.max":                  "max\n",
			"/sys/fs/cgroup/system.slice/chronik.service/memory.max":  "536870912\n",
			"/sys/fs/cgroup/system.slice/chronik.service/memory.high": "max\n",
		}, 512},
		"a slice around the service": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/small.slice/chronik.service\n", mountsFile: unified,
			"/sys/fs/cgroup/small.slice/memory.max":                 "268435456\n",
			"/sys/fs/cgroup/small.slice/chronik.service/memory.max": "536870912\n",
		}, 256},
		"a bound that slows down": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/a\n", mountsFile: unified,
			"/sys/fs/cgroup/a/memory.max": "536870912\n", "/sys/fs/cgroup/a/memory.high": "402653184\n",
		}, 384},
		"version 1": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "4:cpu,memory:/a/b\n1:cpuset:/c\n0::/\n", mountsFile: split,
			"/sys/fs/cgroup/memory/memory.limit_in_bytes":     "9223372036854771712\n",
			"/sys/fs/cgroup/memory/a/memory.limit_in_bytes":   "536870912\n",
			"/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes": "9223372036854771712\n",
			"/sys/fs/cgroup/memory/c/memory.limit_in_bytes":   "1048576\n", // of others
		}, 512},
		"a container that sees the names outside": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "4:memory:/docker/4f\n",
			mountsFile: "40 32 0:36 /docker/4f /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n",
			"/sys/fs/cgroup/memory/memory.limit_in_bytes": "536870912\n",
		}, 512},
		"moved out of its namespace": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/../other\n", mountsFile: unified,
			"/sys/fs/cgroup/memory.max": "536870912\n",
		}, 512},
		"blanks in names": {map[string]string{
			memoryInfoFile: aMachine, ownCgroupsFile: "0::/my service\n",
			mountsFile:                   "30 23 0:26 / /a\\040b rw - cgroup2 cgroup2 rw\n",
			"/a b/my service/memory.max": "536870912\n",
		}, 512},
	} {
		read := func(path string) ([]byte, error) {
			text, ok := one.files[path]
			if !ok {
				return nil, os.ErrNotExist
			}
			return []byte(text), nil
		}
		if got := availableMemory(read); got != one.want<<20 {
			t.Errorf("%s: got %d bytes, want %d MiB", name, got, one.want)
		}
	}
}

func TestTheBallastMakesRoomForALargeHeap(t *testing.T) {
	present := int64(10)
	for _, step := range [][2]int64{{40, 10}, {51, 0}, {30, 0}, {24, 10}} {
		if present = ballastFor(step[0], 100, present, 10); present != step[1] {
			t.Errorf("got a ballast of %d beside %d live bytes, want %d", present, step[0], step[1])
		}
	}
	if got := ballastFor(1000, 0, 10, 10); got != 10 {
		t.Errorf("got a ballast of %d without a limit, want 10", got)
	}
}

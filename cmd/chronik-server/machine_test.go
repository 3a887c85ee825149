package main

import (
	"math"
	"os"
	"testing"

	"github.com/chronik-go/chronik/actors/broker"
)

func readerOf(files map[string]string) reader {
	return func(path string) ([]byte, error) {
		if text, exists := files[path]; exists {
			return []byte(text), nil
		}
		return nil, os.ErrNotExist
	}
}

func TestTheSmallestCPUQuotaCounts(t *testing.T) {
	version2 := func(own, above string) map[string]string {
		return map[string]string{
			ownCgroupsFile: "0::/slice/node\n", mountsFile: unified,
			"/sys/fs/cgroup/slice/node/cpu.max": own, "/sys/fs/cgroup/slice/cpu.max": above,
		}
	}
	version1 := func(quota, period string) map[string]string {
		return map[string]string{
			ownCgroupsFile: "4:memory:/b\n3:cpu,cpuacct:/a\n1:cpuset:/c\n0::/\n", mountsFile: split,
			"/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us": quota, "/sys/fs/cgroup/cpu/a/cpu.cfs_period_us": period,
		}
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  int
	}{
		"nothing known":        {nil, 32},
		"no quota":             {version2("max 100000\n", "max 100000\n"), 32},
		"a fraction":           {version2("250000 100000\n", "max 100000\n"), 3},
		"a quota above":        {version2("1600000 100000\n", "400000 50000\n"), 8},
		"more than there are":  {version2("6400000 100000\n", ""), 32},
		"nonsense":             {version2("1 2 3", "100000 0"), 32},
		"version 1":            {version1("50000\n", "100000\n"), 1},
		"version 1, no quota":  {version1("-1\n", "100000\n"), 32},
		"version 1, no period": {version1("50000\n", ""), 32},
	} {
		if got := availableCores(readerOf(c.files), 32); got != c.want {
			t.Errorf("%s: got %d cores, want %d", name, got, c.want)
		}
	}
}

func TestBudgetsCountOnNoMoreMemoryThanThereIs(t *testing.T) {
	known := readerOf(map[string]string{memoryInfoFile: "MemTotal: 10485760 kB\n"})
	for heap, want := range map[int64]broker.Machine{
		1 << 30: {Cores: 8, Memory: 1 << 30}, 1 << 40: {Cores: 8, Memory: 6 << 30},
		math.MaxInt64: {Cores: 8, Memory: 6 << 30},
	} {
		if got := describeMachine(known, 8, heap); got != want {
			t.Errorf("a limit of %d: got %+v, want %+v", heap, got, want)
		}
	}
	if got := describeMachine(readerOf(nil), 8, math.MaxInt64); got.Memory != 0 {
		t.Errorf("got %s where nothing is known", got.Memory)
	}
}

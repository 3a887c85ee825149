package sorter

import (
	"cmp"
	"time"
)

const (
	defaultMemory    = 2 << 30
	defaultSummaries = 64 << 20
	// preloadPart is the divisor that gives a preload its fraction of Config.MemoryBytes.
	preloadPart = 4
	// runBytes is the memory of the summary of one run.
	runBytes = 64
)

// maxRuns bounds the summaries of runs in memory. The oldest files are sorted from half of it on, and at the
// limit the partitions write new batches to their segments themselves.
func (c *Config) maxRuns() int { return int(cmp.Or(c.SummaryBytes, defaultSummaries) / runBytes) }

// cacheBytes returns plan.cacheBytes. A WAL with a disk of its own is sorted while consumers still read it.
func (c *Config) cacheBytes() int64 {
	if c.MaxKeptBytes > 0 {
		return 0
	}
	return c.MemoryBytes / preloadPart
}

// passBytes bounds a pass to what it can preload, unless that would leave each partition too little.
func (c *Config) passBytes() int64 { return max(c.MemoryBytes, defaultMemory) / preloadPart }

// collectPause returns the least time between two updates of the files. An update looks at every run and
// every file, and the pause keeps that to a few percent of a core. Few files need none.
func collectPause(files []*keptFile) time.Duration {
	pause := time.Duration(totalsOf(files).runs+16*len(files)) * time.Microsecond
	if pause < minLookInterval {
		return 0
	}
	return min(pause, maxCollectPause)
}

// maxCollectPause bounds how much later a file is freed for that.
const maxCollectPause = 6 * time.Second

package main

import (
	"bufio"
	"bytes"
	"os"
	"runtime/debug"
	"strconv"
	"strings"

	cmap "github.com/orcaman/concurrent-map"
	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/startballast"
)

// memoryInfoFile is where the system says how much memory the machine has.
const memoryInfoFile = "/proc/meminfo"

// reader reads a file of the system.
type reader func(path string) ([]byte, error)

// heapShare is the share of the machine's memory that the garbage collector aims for by default: reads are
// served from the page cache, which needs the rest.
const heapShare = 0.6

// ballastBytes and ballastShare limit the ballast: a block that is never touched, so it takes no memory, but
// that counts as live data for the pace of the collector. The live data of a broker are mainly the current
// requests: a few MiB in one moment and fifty in the next. Paced by that alone, the heap would shrink and
// grow again every second, and each page that is returned to the system comes back with a page fault that
// costs more than receiving its bytes. A larger GC percentage would help producers as well, but would also
// multiply the memory of a node with many partitions.
//
// A ballast of 32 MiB would save a loaded cluster more memory, but costs about 5 % in both throughput and CPU
// time.
const (
	ballastBytes = 64 << 20
	ballastShare = 8 // of the limit
)

// protoactor-go's process registry has 1,024 shards to avoid lock contention, and each is a concurrent map
// with 32 shards of its own, so that nearly every actor gets its own map. One level is enough. The variable
// is global and must be set before any map is created, so the program sets it and not a library package.
func init() { cmap.SHARD_COUNT = 1 }

// ballast keeps the block alive.
//
//lint:ignore U1000 only the collector looks at it
var ballast []byte

// boundMemory sets the collector's soft limit and pace and returns the limit, 0 for none. GOMEMLIMIT and GOGC
// take precedence: whoever sets them knows more than the defaults.
func boundMemory(c *config.Config, environ []string) config.Size {
	startballast.Release()
	limit := limitMemory(c.Memory, environ)
	if isSet(environ, "GOGC") {
		return limit
	}
	size := config.Size(ballastBytes)
	if limit > 0 {
		size = min(size, limit/ballastShare)
	}
	startGCPacer(int(c.Memory.GCPercent), c.Names("memory.gc_percent"), int64(size), int64(limit))
	return limit
}

// paceCommand takes a command's ballast away if the environment has settings for the collector.
func paceCommand(environ []string) {
	if isSet(environ, "GOGC") || isSet(environ, "GOMEMLIMIT") {
		startballast.Release()
	}
}

// setBallast replaces the ballast.
func setBallast(size int64) { ballast = newBallast(size) }

func newBallast(size int64) []byte {
	block := make([]byte, size)
	// The runtime clears the whole ballast, and so makes it resident, if its first page was in use before. If
	// the advice is refused, the pages only stay resident.
	_ = unix.Madvise(block[:len(block)&^(os.Getpagesize()-1)], unix.MADV_DONTNEED)
	return block
}

// ballastFor returns the size that the ballast should have, given its present and its full size. It counts
// towards the limit, so it goes while the live heap needs that room, and the collector would run all the
// time.
func ballastFor(live, limit, present, full int64) int64 {
	switch {
	case limit > 0 && live > limit/2:
		return 0
	case live < limit/4:
		return full
	}
	return present
}

func limitMemory(m config.Memory, environ []string) config.Size {
	if isSet(environ, "GOMEMLIMIT") {
		return config.Size(debug.SetMemoryLimit(-1)) // negative only reads it
	}
	limit := m.Limit
	if limit == 0 {
		limit = config.Size(heapShare*float64(availableMemory(os.ReadFile))) &^ (1<<20 - 1) // whole MiB read better
	}
	if limit > 0 {
		debug.SetMemoryLimit(int64(limit))
	}
	return limit
}

func isSet(environ []string, name string) bool {
	for _, pair := range environ {
		if value, found := strings.CutPrefix(pair, name+"="); found && value != "" {
			return true
		}
	}
	return false
}

// availableMemory is the smallest bound that the system names, in bytes; 0 if it names none.
func availableMemory(read reader) int64 {
	least := int64(0)
	consider := func(bytes int64, ok bool) {
		if ok && bytes > 0 && (least == 0 || bytes < least) {
			least = bytes
		}
	}
	for _, path := range cgroupFiles(read, memoryHierarchies) {
		if text, err := read(path); err == nil {
			limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64) // "max" is no number
			consider(limit, err == nil)
		}
	}
	if text, err := read(memoryInfoFile); err == nil {
		consider(memoryTotal(text))
	}
	return least
}

// memoryTotal reads the line "MemTotal:  24676832 kB".
func memoryTotal(text []byte) (int64, bool) {
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) >= 2 && fields[0] == "MemTotal:" {
			kib, err := strconv.ParseInt(fields[1], 10, 64)
			return kib << 10, err == nil
		}
	}
	return 0, false
}

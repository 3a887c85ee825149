package bundle

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// machine says where the command runs, which is often the machine of a node.
func machine() []byte {
	var b bytes.Buffer
	zone, _ := time.Now().Zone()
	fmt.Fprintf(&b, "%s\n%s/%s, %d CPUs\n%s %s\n", admin.ReadBuild(), runtime.GOOS, runtime.GOARCH,
		runtime.NumCPU(), time.Now().Format(time.RFC3339), zone)
	for _, path := range []string{ // on other systems than Linux there are none of these
		"/proc/version", "/etc/os-release", "/proc/meminfo", "/proc/loadavg", "/proc/pressure/io",
		"/proc/pressure/memory", "/sys/fs/cgroup/cpu.max", "/sys/fs/cgroup/memory.max", "/proc/self/limits",
		"/proc/sys/vm/swappiness", "/proc/sys/net/core/somaxconn",
	} {
		if text, err := readStart(path); err == nil && len(text) > 0 {
			fmt.Fprintf(&b, "\n%s:\n%s\n", path, bytes.TrimSpace(text))
		}
	}
	return b.Bytes()
}

// readStart reads no more than a few lines: files of the kernel have no size.
func readStart(path string) ([]byte, error) {
	const most = 4 << 10
	opened, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = opened.Close() }() // it was only read
	return io.ReadAll(io.LimitReader(opened, most))
}

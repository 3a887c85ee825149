package main

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// Where the system says in which cgroups this process is, and where their files are.
const (
	ownCgroupsFile = "/proc/self/cgroup"
	mountsFile     = "/proc/self/mountinfo"
)

// hierarchy is a tree of cgroups that may bound memory or CPU time.
type hierarchy struct {
	kind       string   // of the file system
	controller string   // that the tree is for; "" for the one tree of version 2
	limits     []string // files with a bound
}

// memoryHierarchies lists the limit files of cgroup v2 and v1. memory.high counts, because above it the
// kernel throttles a process until it hardly runs. That is why this file is not replaced by the automemlimit
// library, which reads only memory.max under cgroup v2.
var memoryHierarchies = []hierarchy{
	{"cgroup2", "", []string{"memory.max", "memory.high"}},
	{"cgroup", "memory", []string{"memory.limit_in_bytes"}},
}

var cpuHierarchies = []hierarchy{
	{"cgroup2", "", []string{"cpu.max"}},
	{"cgroup", "cpu", []string{"cpu.cfs_quota_us"}},
}

// cgroupFiles returns the files that may limit a resource of this process: those of its own cgroup and of
// all above it, as far as they are visible. A service manager or container runtime may have set a limit on
// any of them, and the smallest one counts.
func cgroupFiles(read reader, hierarchies []hierarchy) []string {
	own, err := read(ownCgroupsFile)
	if err != nil {
		return nil // another system
	}
	mounts, err := read(mountsFile)
	if err != nil {
		return nil
	}
	var files []string
	for _, h := range hierarchies {
		member, is := h.member(string(own))
		if !is {
			continue
		}
		for line := range strings.Lines(string(mounts)) {
			if root, point, ours := h.mount(line); ours {
				files = append(files, h.upwards(point, below(root, member))...)
			}
		}
	}
	return files
}

// member returns the cgroup of this process in the tree, from lines like "4:cpu,memory:/a/b".
func (h hierarchy) member(own string) (cgroup string, is bool) {
	for line := range strings.Lines(own) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		if len(parts) == 3 && slices.Contains(strings.Split(parts[1], ","), h.controller) {
			return parts[2], true
		}
	}
	return "", false
}

// mount returns which cgroup is mounted where, if a line of mountinfo is about the tree:
//
//	36 32 0:28 /the/cgroup /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory
func (h hierarchy) mount(line string) (root, point string, ours bool) {
	place, source, _ := strings.Cut(line, " - ")
	fields, kind := strings.Fields(place), strings.Fields(source)
	if len(fields) < 5 || len(kind) < 3 || kind[0] != h.kind {
		return "", "", false
	}
	if h.controller != "" && !slices.Contains(strings.Split(kind[2], ","), h.controller) {
		return "", "", false
	}
	return unescape(fields[3]), unescape(fields[4]), true
}

// unescape undoes how the kernel writes blanks in names, as \040.
func unescape(name string) string {
	for from := 0; ; {
		at := strings.IndexByte(name[from:], '\\') + from
		if at < from || at+4 > len(name) {
			return name
		}
		if code, err := strconv.ParseUint(name[at+1:at+4], 8, 8); err == nil {
			name = name[:at] + string([]byte{byte(code)}) + name[at+4:]
		}
		from = at + 1
	}
}

// below returns the path from the mounted cgroup to that of the process. If the process was moved out of its
// namespace, its cgroup is not visible, and the mounted one is the nearest that can be checked.
func below(root, member string) string {
	if root == "/" {
		root = ""
	}
	rest, is := strings.CutPrefix(member, root)
	if !is || rest != "" && rest[0] != '/' || strings.HasPrefix(rest, "/..") {
		return "/"
	}
	return path.Clean("/" + rest)
}

// upwards returns the files of a cgroup and of all above it up to the mounted one.
func (h hierarchy) upwards(point, cgroup string) []string {
	var files []string
	for {
		for _, name := range h.limits {
			files = append(files, path.Join(point, cgroup, name))
		}
		if cgroup == "/" {
			return files
		}
		cgroup = path.Dir(cgroup)
	}
}

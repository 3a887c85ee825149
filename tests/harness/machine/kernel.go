package machine

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// kernelName is the file name of a Linux kernel that runs as a process, and kernelPackage is Debian's package
// of it.
const (
	kernelName    = "linux.uml"
	kernelPackage = "user-mode-linux"
)

// kernel returns the path of the kernel that is installed, or else that of Debian's, which is downloaded once
// into the user's cache directory. Nothing is installed, so that it needs no root.
func kernel(ctx context.Context) (string, error) {
	if installed, err := exec.LookPath(kernelName); err == nil {
		return installed, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cached := filepath.Join(cache, "chronik", kernelName)
	if _, err := os.Stat(cached); err == nil {
		return cached, nil
	}
	return cached, download(ctx, cached)
}

// download unpacks the package beside the given path and moves the kernel there, so that it appears whole.
func download(ctx context.Context, path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(filepath.Dir(path), kernelPackage+"-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // A leftover only takes room in the cache.
	ctx, cancel := context.WithTimeout(ctx, node.Deadline)
	defer cancel()
	apt := []string{"apt-get", "-q", "-o", "Dir::State::Lists=" + dir, "-o", "Dir::Cache=" + dir}
	for _, command := range [][]string{
		append(apt[:len(apt):len(apt)], "update"),
		append(apt[:len(apt):len(apt)], "download", kernelPackage),
		{"sh", "-c", "dpkg-deb -x " + kernelPackage + "_*.deb ."},
	} {
		run := exec.CommandContext(ctx, command[0], command[1:]...)
		run.Dir = dir
		if printed, err := run.CombinedOutput(); err != nil {
			return fmt.Errorf("fetch %s: %s: %w\n%s", kernelPackage, strings.Join(command, " "), err, printed)
		}
	}
	return os.Rename(filepath.Join(dir, "usr/bin", kernelName), path)
}

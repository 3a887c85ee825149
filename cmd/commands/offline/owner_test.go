package offline

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The test changes the user of the process, so it must not be parallel.
func TestRootWritesAsTheOwnerOfTheData(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	const user, group = 4711, 4712
	dir := t.TempDir()
	meta, written := filepath.Join(dir, "meta.properties"), filepath.Join(dir, "written")
	for _, err := range []error{
		os.WriteFile(meta, nil, 0o600), os.Chown(meta, user, group), os.Chown(dir, user, group),
		os.Chmod(filepath.Dir(dir), 0o700),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := BecomeOwner(dir)
	if err == nil || !strings.Contains(err.Error(), "chown -R 4711:4712") || os.Geteuid() != 0 {
		t.Fatalf("a directory out of the owner's reach: got %v as user %d", err, os.Geteuid())
	}

	t.Chdir(dir)
	restore, err := BecomeOwner(".")
	if err == nil {
		err = os.WriteFile("written", nil, 0o600)
	}
	restore()
	var info syscall.Stat_t
	if err != nil || syscall.Stat(written, &info) != nil || info.Uid != user || info.Gid != group {
		t.Errorf("got %v and a file of %d:%d", err, info.Uid, info.Gid)
	}
	if os.Geteuid() != 0 || os.Getegid() != os.Getgid() {
		t.Errorf("the process remains %d:%d", os.Geteuid(), os.Getegid())
	}
}

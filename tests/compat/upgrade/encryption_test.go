package upgrade

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

func TestReleaseBeforeEncryptionLeavesAnEncryptedBucketAlone(t *testing.T) {
	t.Parallel()
	key, before := filepath.Join(t.TempDir(), "key"), serverOf(t, "0.5.0")
	must(t, exec.Command(current, "encryption", "new-key", key).Run())
	c := lab.New(t, lab.Options{Binary: before, Nodes: 1, Warnings: []string{"."}, Env: []string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_REMOTE_URL=" + t.TempDir(),
	}})
	n := c.Node(1)
	n.Start()
	outputOf(t, n, "topic create orders")
	outputOf(t, n, "backup")
	n.Stop()

	encrypting := []string{"CHRONIK_REMOTE_AGE_KEY_FILE=" + key}
	n.Binary, n.Env = current, append(encrypting, "CHRONIK_REMOTE_AGE_ACCEPT_PLAIN=true")
	n.Start()
	c.Until(lab.Patience, "an encrypted backup", func(context.Context) error {
		_, err := n.Command("backup")
		return err
	})
	n.Stop()

	n.Binary, n.Env = before, nil
	n.Start()
	for _, action := range []string{"write", "list", "orphans"} {
		if output, err := n.Command("backup", action); err == nil || !strings.Contains(output, "newer version") {
			t.Errorf("backup %s: got %q, %v", action, output, err)
		}
	}
	n.Stop()

	n.Binary, n.Env = current, encrypting
	n.Start()
	outputOf(t, n, "backup verify --backup 1-00000001")
	outputOf(t, n, "backup verify")
}

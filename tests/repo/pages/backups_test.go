package pages

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestBackUpAndRestore follows the page on backups, and causes the losses that its parts begin with. Then it
// follows the page on tiered storage, which needs the same bucket.
func TestBackUpAndRestore(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	r.run("node-1", "seq 1000 | chronik-server write orders && chronik-server read orders --group billing >/dev/null")
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "production"), 0o755); err != nil {
		t.Fatal(err)
	}
	text, heading := r.open("backups.md"), ""
	for _, s := range read(strings.Split(strings.ReplaceAll(text, "/mnt/backups", volume), "\n")) {
		if s.heading != heading {
			switch heading = s.heading; heading {
			case "Restore a topic":
				r.run("node-1", "chronik-server topic delete orders --yes")
			case "Rebuild a lost cluster":
				r.checkOrders()
				r.run("node-1", strings.Replace(strings.TrimSpace(block(text, "sh")), "2026-12-24T10:30:00Z", "0s --yes", 1))
				r.run("node-1", "chronik-server backup")
				r.loseAllDisks()
			}
		}
		if s.file != "" {
			s.text = openConfig(s.machine) + s.text
		}
		r.follow(s)
	}
	r.checkOrders()

	r.run("node-1", "chronik-server config set remote.lag 1s")
	for _, s := range read(strings.Split(r.open("tiered-storage.md"), "\n")) {
		if s.heading == "See that it works" {
			r.run("node-1", "seq 1000 | chronik-server write events")
			r.awaitUpload(s)
		}
		r.follow(s)
	}
}

// checkOrders fails unless all records are there, and the group continues after them.
func (r *reader) checkOrders() {
	r.t.Helper()
	r.run("node-1", "diff <(seq 1000) <(chronik-server read orders)")
	if got := r.run("node-1", "chronik-server read orders --group billing 2>/dev/null"); got != "" {
		r.t.Errorf("the group has lost its offset, and reads %d records again", len(strings.Fields(got)))
	}
}

func (r *reader) loseAllDisks() {
	for name, m := range r.machines {
		m.process.Kill()
		<-m.process.Exited()
		r.run(name, "rm -r /var/lib/chronik")
	}
}

// awaitUpload repeats a step until it prints what the page shows after the upload.
func (r *reader) awaitUpload(s step) {
	for begun := time.Now(); time.Since(begun) < node.Deadline; time.Sleep(200 * time.Millisecond) {
		printed, _ := r.do(&s) // The caller runs the step again, and reports a failure.
		if _, lacks := missing(s.output, strings.Split(printed, "\n")); !lacks {
			return
		}
	}
}

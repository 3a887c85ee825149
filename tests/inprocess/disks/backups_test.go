package disks

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// runJob waits for a job of the admin API, and decodes its result.
func (f *faulty) runJob(route string, request, result any) {
	f.c.t.Helper()
	code, body := f.call(http.MethodPost, route, request)
	for {
		job := admin.Job{Result: result}
		if f.c.must(json.Unmarshal(body, &job)); code >= http.StatusBadRequest {
			f.c.t.Fatalf("%s: got %s", route, body)
		}
		if !job.UnderWay {
			return
		}
		time.Sleep(100 * time.Millisecond)
		code, body = f.call(http.MethodGet, "/admin/jobs/"+job.ID, nil)
	}
}

func TestTheLastBackupBeforeADiskIsGivenUpStaysAndIsNamed(t *testing.T) {
	runFaulty(t, 1, func(t *testing.T, c *cluster, nodes []*faulty) {
		f := nodes[0]
		c.must(vfs.MkdirAllSync(f.Disk, "/bucket"))
		remote := &f.Config.Remote
		remote.URL, remote.BackupTopics = "/bucket", "all"
		remote.BackupInterval, remote.BackupKeepLast = config.Unlimited, 1
		f.restart()
		c.create("orders", 6)
		c.produce("orders", 3)
		var before, after jobs.Written
		f.runJob("/admin/backup", nil, &before)

		f.on(ioError)
		f.restart()
		f.awaitProblem(time.Minute, "--force")
		if refusal := f.giveUp(true); refusal != "" {
			t.Fatal(refusal)
		}
		for range 3 {
			time.Sleep(10 * time.Second)
			f.runJob("/admin/backup", nil, &after)
		}

		var report jobs.Report
		request := admin.Restore{Topics: []string{"orders"}, As: "copy", DryRun: true}
		f.runJob("/admin/restore/topics", request, &report)
		if notes := strings.Join(report.Notes, " "); !strings.Contains(notes, "--backup "+before.Name) {
			t.Errorf("got the notes %q, want the backup %s", notes, before.Name)
		}
		c.must(topics.Delete(c.ctx, c.client, "orders"))
		f.runJob("/admin/restore/topics", admin.Restore{Topics: request.Topics, Backup: before.Name}, &report)
		c.client.PurgeTopicsFromClient("orders")
		c.checkRecords("orders")
	})
}

package upgrade

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// restoredSuffix ends the name of a file that has what the older version reported when it restored its own backup.
const restoredSuffix = ".restored.txt"

// newNode is the configuration of the empty node that restores a backup.
const newNode = `data_dir = "restored"
[bind]
kafka = "127.0.0.1:9092"
metrics = "127.0.0.1:10001"
`

// TestBackupsOfOlderVersions verifies the backup in the bucket of an older version and restores it into an empty
// node. The report and the restored node must equal those that the older version made of the same bucket.
func TestBackupsOfOlderVersions(t *testing.T) {
	eachRecording(t, restoredSuffix, func(t *testing.T, r recording) {
		file := filepath.Join(r.dir, "restored.toml")
		text := newNode + saslListener("127.0.0.1:9093")
		if r.extended() {
			text += registryListener("127.0.0.1:8081")
		}
		must(t, os.WriteFile(file, []byte(text), 0o600))
		c := r.start(t, file)
		ctx, cancel := context.WithTimeout(t.Context(), virtualDeadline)
		defer cancel()
		report, err := restore(ctx, c.endpoint, bucketIn(r.dir))
		must(t, err)
		wantReport, want, _ := strings.Cut(r.want, "\n\n")
		if report != wantReport {
			t.Errorf("the report of the restore differs:\n%s", difference(report, wantReport))
		}
		c.awaitDescription(withGapsInLags(ctx, t, c.endpoint, bucketIn(r.dir), want), true)
		if r.hasSettings() {
			c.until(c.endpoint.checkSettings)
		}
		if r.extended() {
			c.resumeSchemas(idgaps.ClusterSize)
			c.resumeEvents()
		}
	})
}

// withGapsInLags adds the offsets that the restore has skipped to the lags of share groups in a description.
func withGapsInLags(ctx context.Context, t *testing.T, at endpoint, bucket, text string) string {
	report, err := runJob[jobs.Report](ctx, at, http.MethodPost, "/admin/restore", admin.Restore{From: bucket})
	must(t, err)
	for _, topic := range report.Topics {
		for _, p := range topic.Partitions {
			line := regexp.MustCompile(fmt.Sprintf(`start of %s-%d: \d+, lag \d+`, topic.Name, p.Partition))
			text = line.ReplaceAllStringFunc(text, func(found string) string {
				start, number, _ := strings.Cut(found, ", lag ")
				lag, err := strconv.ParseInt(number, 10, 64)
				must(t, err)
				return fmt.Sprint(start, ", lag ", lag+p.Next-p.End)
			})
		}
	}
	return text
}

// restore has a node read and verify all backups, and then restore the newest. It returns both results as text.
func restore(ctx context.Context, at endpoint, bucket string) (string, error) {
	listing, err := runJob[jobs.Listing](ctx, at, http.MethodGet, "/admin/backups", nil)
	if err != nil {
		return "", fmt.Errorf("verify the backups: %w", err)
	}
	var lines []string
	for _, b := range listing.Backups {
		lines = append(lines, fmt.Sprintf(
			"backup %s of %s at %d, problem %q: %d topics, %d tiered, %d partitions, %d groups, %d users, %d ACLs, %d quotas",
			b.Name, b.Cluster, b.Time.UnixMilli(), b.Problem, b.Topics, b.Tiered, b.Partitions, b.Groups, b.Users, b.ACLs,
			b.Quotas))
	}
	// Older versions cover few topics by default, and write no heartbeats by which their end would show.
	request := admin.Restore{From: bucket, AllowUncovered: true, TakeOver: true}
	report, err := runJob[jobs.Report](ctx, at, http.MethodPost, "/admin/restore", request)
	if err != nil {
		return "", fmt.Errorf("restore: %w", err)
	}
	for _, topic := range report.Topics {
		for _, p := range topic.Partitions {
			line := fmt.Sprintf("%s %s-%d: %d-%d", report.State, topic.Name, p.Partition, p.Start, p.End)
			for _, missing := range p.Missing {
				line += fmt.Sprintf(", missing %d-%d", missing.Start, missing.End)
			}
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n"), nil
}

// jobPollInterval is short, so that the backups of the benchmark follow each other without a pause.
const jobPollInterval = 10 * time.Millisecond

// runJob starts a job at the HTTP listener of a node and returns its result.
func runJob[Result any](ctx context.Context, at endpoint, method, path string, request any) (*Result, error) {
	api, result := nodeapi.Over(at, 1), new(Result)
	job, err := api.Job(ctx, method, path, request, result)
	for err == nil && job.UnderWay {
		select {
		case <-time.After(jobPollInterval):
			job, err = api.Job(ctx, http.MethodGet, "/admin/jobs/"+job.ID, nil, result)
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return result, err
}

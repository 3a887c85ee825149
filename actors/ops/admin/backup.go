package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Backup asks for a backup.
type Backup struct{}

// ListBackups asks which backups the bucket has.
type ListBackups struct{}

// VerifyBackup asks that everything be read and checked that the restore of a backup would use.
type VerifyBackup struct {
	Backup string // its name; without one, the newest
}

// ListOrphans asks which objects in the bucket the cluster neither uses nor removes by itself.
type ListOrphans struct{}

// RemoveOrphans asks that those objects be removed.
type RemoveOrphans struct {
	Digest string `json:"digest"` // from the list; nothing is removed if that has changed
}

// Restore asks that this cluster takes the place of the one that has left its backups and records in a
// bucket, or that single topics be brought back.
type Restore struct {
	From         string `json:"from"`                    // URL of the bucket; not needed with Topics
	Backup       string `json:"backup,omitempty"`        // its name; without one, the newest
	DryRun       bool   `json:"dry_run,omitempty"`       // only say what would be done
	AllowMissing bool   `json:"allow_missing,omitempty"` // go on without objects that are lost or damaged
	// AllowUncovered accepts empty topics whose records the backup never covered.
	AllowUncovered bool `json:"allow_uncovered,omitempty"`

	TakeOver   bool `json:"take_over,omitempty"`   // take the bucket although its owner still writes
	Rehearse   bool `json:"rehearse,omitempty"`    // restore the cluster, and change nothing in the bucket
	BucketOnly bool `json:"bucket_only,omitempty"` // take the bucket, and restore nothing

	// Consistent leaves out all tiered records from after the backup, and Newest restores all of them.
	Consistent bool `json:"consistent,omitempty"`
	Newest     bool `json:"newest,omitempty"`

	Topics []string  `json:"topics,omitempty"`
	As     string    `json:"as,omitempty"`   // the new name of the one topic
	Until  time.Time `json:"until,omitzero"` // leave out later records
}

// JobNumber requests the progress of the job with this id.
type JobNumber uint64

// Job is the response to a backup or restore request, which may run longer than an HTTP request can wait.
// While the job runs, GET /admin/jobs/<id> on the same node reports its progress.
type Job struct {
	Changed        // Message says what the job does at the moment, or why it has failed
	ID      string `json:"id,omitempty"`
	Done    int    `json:"done,omitempty"` // progress of the current phase, out of Total
	Total   int    `json:"total,omitempty"`
	Result  any    `json:"result,omitempty"` // see actors/ops/backup/jobs
}

func auditedJob(action string) AuditText { return AuditText{Action: action, BeginsJob: true} }

func writeBackup(o *Options, w http.ResponseWriter, r *http.Request) {
	o.Audit(auditCaller(r), auditedJob("Backup"), o.respondWithJob(w, r, Backup{}))
}

func listBackups(o *Options, w http.ResponseWriter, r *http.Request) {
	_ = o.respondWithJob(w, r, ListBackups{}) // the response has the error
}

func verifyBackup(o *Options, w http.ResponseWriter, r *http.Request) {
	_ = o.respondWithJob(w, r, VerifyBackup{Backup: r.URL.Query().Get("backup")}) // the response has the error
}

func listOrphans(o *Options, w http.ResponseWriter, r *http.Request) {
	_ = o.respondWithJob(w, r, ListOrphans{}) // the response has the error
}

func removeOrphans(o *Options, w http.ResponseWriter, r *http.Request) {
	var request RemoveOrphans
	switch {
	case !read(w, r, &request):
	case request.Digest == "":
		writeJSON(w, http.StatusBadRequest, Changed{Message: "digest: is missing"})
	default:
		o.Audit(auditCaller(r), auditedJob("RemoveOrphans"), o.respondWithJob(w, r, request))
	}
}

// validate returns what is wrong with a request for the route of single topics, or for that of the cluster.
// The routes differ so that a request that has lost its Topics never restores the cluster in their place.
func (r *Restore) validate(topics bool) string {
	switch {
	case topics && len(r.Topics) == 0:
		return "topics: is missing"
	case topics:
	case len(r.Topics) > 0 || r.As != "":
		return "topics and as are for /admin/restore/topics"
	case r.From == "":
		return "from: is missing"
	}
	return ""
}

func restore(o *Options, w http.ResponseWriter, r *http.Request) {
	var request Restore
	if !read(w, r, &request) {
		return
	}
	if problem := request.validate(strings.HasSuffix(r.Pattern, "/topics")); problem != "" {
		writeJSON(w, http.StatusBadRequest, Changed{Message: problem})
		return
	}
	starter := o
	if !request.DryRun && len(request.Topics) == 0 {
		starter = o.keepingAccess(r)
	}
	if err := starter.respondWithJob(w, r, request); !request.DryRun {
		o.Audit(auditCaller(r), auditedJob("Restore"), err)
	}
}

func describeJob(o *Options, w http.ResponseWriter, r *http.Request) {
	number, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
	if err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "that is not the id of a job"})
		return
	}
	_ = o.respondWithJob(w, r, JobNumber(number)) // the response has the error
}

// respondWithJob passes a request to Options.Job, writes the job's state as the response, and returns the
// error of Options.Job.
func (o *Options) respondWithJob(w http.ResponseWriter, r *http.Request, request any) error {
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	job, err := o.Job(ctx, request)
	switch job.Success = true; {
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil:
		writeJSON(w, http.StatusGatewayTimeout, Changed{Message: "no answer in time; ask again"})
	case err != nil:
		writeJSON(w, http.StatusConflict, Changed{Message: err.Error()})
	case job.UnderWay:
		writeJSON(w, http.StatusAccepted, job)
	default:
		w.Header().Set("Content-Type", "application/json")
		// Not indented, since a report may have a hundred thousand partitions.
		_ = json.NewEncoder(w).Encode(job) // fails only when the client has gone
	}
	return err
}

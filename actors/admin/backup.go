package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
)

// Backup asks for a backup of all that the cluster knows except its records.
type Backup struct{}

// ListBackups asks which backups the bucket has.
type ListBackups struct{}

// Restore asks that this cluster takes the place of the one that has left its backups and records in a
// bucket.
type Restore struct {
	From   string `json:"from"`              // URL of the bucket
	Backup string `json:"backup,omitempty"`  // its name; without one, the newest
	DryRun bool   `json:"dry_run,omitempty"` // only say what would be done
}

// JobNumber asks how far a job is.
type JobNumber uint64

// Job is the answer to the four requests above, which may take longer than a call can wait. While it is under
// way, GET /admin/jobs/<id> at the same node tells more.
type Job struct {
	Changed        // Message says what the job does at the moment, or why it has failed
	ID      string `json:"id,omitempty"`
	Done    int    `json:"done,omitempty"` // of so many things in what it does at the moment
	Total   int    `json:"total,omitempty"`
	Result  any    `json:"result,omitempty"` // see actors/backup/jobs
}

// routeJobs adds the calls for backups. Those that only read show names and counts, and make the node read
// the bucket, so they are for those who may make changes too.
func routeJobs(mux *http.ServeMux, options Options) {
	mux.HandleFunc("POST /admin/backup", func(w http.ResponseWriter, r *http.Request) {
		options.Note(askerOf(r), Backup{}, options.answerJob(w, r, Backup{}))
	})
	mux.HandleFunc("POST /admin/restore", options.restore)
	mux.HandleFunc("GET /admin/backups", func(w http.ResponseWriter, r *http.Request) {
		if options.mayChange(w, r) {
			_ = options.answerJob(w, r, ListBackups{}) // the asker is told, and nothing has changed
		}
	})
	mux.HandleFunc("GET /admin/jobs/{id}", options.describeJob)
}

func (o *Options) restore(w http.ResponseWriter, r *http.Request) {
	var request Restore
	if !read(w, r, &request) {
		return
	}
	if request.From == "" {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "from: is missing"})
		return
	}
	if err := o.answerJob(w, r, request); !request.DryRun {
		o.Note(askerOf(r), request, err)
	}
}

func (o *Options) describeJob(w http.ResponseWriter, r *http.Request) {
	if !o.mayChange(w, r) {
		return
	}
	number, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
	if err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "that is not the id of a job"})
		return
	}
	_ = o.answerJob(w, r, JobNumber(number)) // the asker is told, and nothing has changed
}

// answerJob passes a request on and says how far its job is. It returns why there is none, or why it has
// failed.
func (o *Options) answerJob(w http.ResponseWriter, r *http.Request, request any) error {
	ctx, cancel := context.WithTimeout(r.Context(), changeTime)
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

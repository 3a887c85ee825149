package backup

import (
	"net/http"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// pollBackoff paces the polls of a job.
var pollBackoff = backoff.Policy{Min: 5 * time.Millisecond, Max: 250 * time.Millisecond}

// call is the HTTP request that starts a job.
type call struct {
	method, path string
	body         any
}

var (
	writing = call{method: http.MethodPost, path: "/admin/backup"}
	listing = call{method: http.MethodGet, path: "/admin/backups"}
)

func restoring(request admin.Restore) call {
	if len(request.Topics) > 0 {
		return call{http.MethodPost, "/admin/restore/topics", request}
	}
	return call{http.MethodPost, "/admin/restore", request}
}

// run starts a job on the node, shows its progress and returns its result. The node enforces the timeouts.
func run[T any](s *session.Session, node *nodeapi.Client, begin call) (*T, error) {
	result, shown := new(T), meter{session: s}
	defer shown.end()
	job, err := node.Job(s.Context, begin.method, begin.path, begin.body, result)
	for polls := 0; err == nil && job.UnderWay; polls++ {
		shown.show(&job)
		if err = backoff.Sleep(s.Context, pollBackoff.Pause(polls)); err == nil {
			job, err = node.Job(s.Context, http.MethodGet, "/admin/jobs/"+job.ID, nil, result)
		}
	}
	return result, err
}

// meter shows the steps of a job at a terminal, one after the other.
type meter struct {
	session  *session.Session
	progress *show.Progress // nil before the first step
	step     string
	done     int
}

func (m *meter) show(job *admin.Job) {
	if m.progress == nil || job.Message != m.step {
		m.end()
		m.step, m.done = job.Message, 0
		m.progress = m.session.Progress(show.Text(job.Message)+":", int64(job.Total), show.Count)
	}
	m.progress.Add(int64(job.Done - m.done))
	m.done = job.Done
}

func (m *meter) end() {
	if m.progress != nil {
		m.progress.End()
		m.progress = nil
	}
}

// counted writes a number with its noun.
func counted[T int | int64](number T, noun string) string {
	return show.Counted(number, noun, noun+"s")
}

package restarts

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/tests/harness/queuemodel"
)

// workTime is how long a worker has its jobs, so that a second job of a key would arrive meanwhile.
const workTime = 50 * time.Millisecond

// worker is a process with one share consumer. The mutex of its queue guards the lists.
type worker struct {
	*process.Process
	queue    *queue
	id       int
	verdicts io.Writer

	got      []*delivery // all so far
	polled   []*delivery // those of the current poll
	answered int64       // when the test gave its verdicts on them
}

// delivery is one job in one poll.
type delivery struct {
	job      *job
	index    int    // in the job's Deliveries
	position string // the offset and the timestamp, as the worker has seen them
}

func (d *delivery) noted() *queuemodel.Delivery { return &d.job.Deliveries[d.index] }

func (q *queue) startWorker() {
	command := q.library.command(q.t, workerPrograms, strings.Join(q.Seeds(), ","))
	verdicts, err := command.StdinPipe()
	if err != nil {
		q.t.Fatal(err)
	}
	w := &worker{queue: q, id: len(q.workers), verdicts: verdicts}
	if w.Process, err = process.Start(command, process.Options{OnLine: w.onLine}); err != nil {
		q.t.Fatal(err)
	}
	q.t.Cleanup(w.Kill)
	q.workers = append(q.workers, w)
}

// onLine handles the events of the worker. All other lines are the log of its library.
func (w *worker) onLine(line string) {
	q := w.queue
	q.transcript.Printf("worker %d: %.160s", w.id, line)
	if line == "polled" {
		time.Sleep(workTime)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	switch event, details, _ := strings.Cut(line, " "); event {
	case "job":
		q.failure = cmp.Or(q.failure, w.onJob(details))
	case "polled":
		if slices.ContainsFunc(w.polled, func(d *delivery) bool { return d.job == q.held && d.index == 0 }) {
			q.holder = w
		} else {
			w.answer()
		}
	case "committed":
		for _, d := range w.polled {
			if details == "true" && d.job.verdict(d.noted().Count) == "release" {
				d.noted().Released = w.answered
			}
		}
		w.polled = nil
	}
}

func (w *worker) onJob(details string) error {
	words := strings.SplitN(details, " ", 4)
	j := w.queue.jobs[words[len(words)-1]]
	count, err := strconv.ParseInt(words[0], 10, 32)
	if j == nil || err != nil || count < 1 {
		return fmt.Errorf("worker %d got a job that nobody has produced: %s", w.id, details)
	}
	// A client can fetch a job again while it works on a delivery whose lock has ended. Its release then
	// ends the new lock, and says nothing about the backoff between the two.
	for _, before := range w.got {
		if before.job == j {
			before.noted().Released = 0
		}
	}
	d := &delivery{job: j, index: len(j.Deliveries), position: words[1] + " " + words[2]}
	j.Deliveries = append(j.Deliveries, queuemodel.Delivery{Count: int32(count), At: time.Now().UnixMilli()})
	w.got, w.polled = append(w.got, d), append(w.polled, d)
	return nil
}

// answer sends the verdicts on the jobs of the current poll.
func (w *worker) answer() {
	w.answered = time.Now().UnixMilli()
	var verdicts []string
	for _, d := range w.polled {
		verdict := d.job.verdict(d.noted().Count)
		if verdicts = append(verdicts, verdict); verdict == "accept" {
			d.noted().Accepted = w.answered
		}
	}
	w.queue.transcript.Printf("to worker %d: %s", w.id, verdicts)
	_, _ = fmt.Fprintln(w.verdicts, strings.Join(verdicts, " ")) // The test notices if the process has ended.
}

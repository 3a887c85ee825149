package scrubber

import (
	"maps"
	"slices"
)

const (
	// reportAfter is the number of failed attempts that make a problem. Fewer are usual while a checkpoint is
	// written or a replica is rebuilt.
	reportAfter = 3
	// maxRetryShift bounds the back-off at 32 ticks. A task that was refused without reading, as that of a log
	// which is being copied again, is cheap and waits 4 ticks at most.
	maxRetryShift, cheapRetryShift = 5, 2
	// maxProblems bounds Status.Damaged and Status.Unread.
	maxProblems = 10
)

// retry is the state of a task that has to be repeated.
type retry struct {
	failures        int
	due             uint64 // a tick
	damaged, unread error  // of the last attempt
}

// retries has at most one entry for each file or log of the node.
type retries map[task]*retry

// add makes a task due now, unless it is waiting already.
func (rs retries) add(t task) {
	if rs[t] == nil {
		rs[t] = new(retry)
	}
}

// fail notes a failed attempt. A long task waits longer, so that it leaves time for the pass.
func (rs retries) fail(j *job, tick uint64) (failures int) {
	rs.add(j.task)
	r := rs[j.task]
	r.due = tick + 1<<min(r.failures, maxRetryShift)
	if !j.opened {
		r.due = tick + 1<<min(r.failures, cheapRetryShift)
	}
	r.failures, r.damaged, r.unread = r.failures+1, j.damaged, j.unread
	if r.failures >= reportAfter {
		r.due += 10 * (tick - j.begun)
	}
	return r.failures
}

func (rs retries) tasks() []task { return slices.SortedFunc(maps.Keys(rs), compareTasks) }

func (rs retries) dueAt(tick uint64) []task {
	return slices.DeleteFunc(rs.tasks(), func(t task) bool { return rs[t].due > tick })
}

// status returns the fields of a Status that describe the retries.
func (rs retries) status() (s Status) {
	add := func(texts []string, err error) []string {
		if err == nil || len(texts) == maxProblems || slices.Contains(texts, err.Error()) {
			return texts
		}
		return append(texts, err.Error())
	}
	for _, t := range rs.tasks() {
		if r := rs[t]; r.failures < reportAfter {
			s.Checking = true
		} else {
			s.Damaged, s.Unread = add(s.Damaged, r.damaged), add(s.Unread, r.unread)
		}
	}
	return s
}

package backup

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Begin starts a job. It is answered with Described, without waiting for the job.
type Begin struct {
	Task
	ReplyTo kit.Address
}

// Refuse replies with err when the actor cannot process the request.
func (m Begin) Refuse(err error) { m.ReplyTo.Tell(Described{Err: err}) }

// Task is what a job is asked to do.
type Task struct {
	Kind    Kind
	Options jobs.RestoreOptions // of a Restore; Verify takes its Backup
	Digest  string              // of the Orphans to remove; "": they are only listed
}

// Kind is what a job does.
type Kind int

// The kinds of jobs, with their results.
const (
	Write   Kind = iota // *jobs.Written
	List                // *jobs.Listing
	Restore             // *jobs.Report
	Verify              // *jobs.Report
	Orphans             // *jobs.Orphans
)

// Describe polls the progress of a job. The reply is Described.
type Describe struct {
	Job     uint64
	ReplyTo kit.Address
}

// Refuse replies with err when the actor cannot process the request.
func (m Describe) Refuse(err error) { m.ReplyTo.Tell(Described{Err: err}) }

// Described is the state of a job. It is finished if it has a Result or an Err.
type Described struct {
	Job         uint64
	Step        string // what it does
	Done, Total int    // of that step; 0 if it does not count
	Result      any
	Err         error // why the job has failed, or why there is no such job
}

// IsReply implements kit.Reply.
func (Described) IsReply() {}

// due triggers a scheduled backup, if this node is the controller.
type due struct{}

// progressed says what a job does.
type progressed struct {
	job         uint64
	step        string
	done, total int
}

// IsReply implements kit.Reply: the actor may have stopped.
func (progressed) IsReply() {}

// finished is the last message of a job's goroutine.
type finished struct {
	job    uint64
	result any
	err    error
	probe  *probed // after a verification
}

// IsReply implements kit.Reply: the actor may have stopped.
func (finished) IsReply() {}

// tick says that it is time to bring the published Health up to date.
type tick struct{}

// probed brings what this node has found in the bucket.
type probed struct {
	generation int // of the monitor, when the probe began
	state      jobs.State
	err        error
}

// IsReply implements kit.Reply: the actor may have stopped.
func (probed) IsReply() {}

// served says that the task for a request of another node has ended. Without an error, it has answered.
type served struct {
	call link.Incoming
	err  error
}

// Refuse sends the task's error to the other node, also if the actor has stopped.
func (m served) Refuse(error) {
	if m.err != nil {
		m.call.Refuse(m.err)
	}
}

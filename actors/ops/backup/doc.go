// Package backup schedules backups to the bucket, runs restores, and monitors the health of both. Package
// jobs implements the steps, package chunks transfers the records, and package manifest defines the format.
//
//	actor     backup
//	parent    broker, if remote.url is set
//	children  none
//	owns      the schedule; the jobs of this node with their goroutines; the results of the last ones; Health
//	on panic  rebuilt by the broker; its jobs end, and commands that wait for them are told so
//	loses     jobs under way: a backup is whole or not there, and a restore is repeated
//	mailbox   one by one
//	blocks    only when it stops, until its jobs have ended; each of them waits on a goroutine of its own
//	receives  Begin, Describe, due, progressed, finished, tick, probed, served, link.Incoming,
//	          link.Returned, link.Noticed;
//	          heartbeatDue, heartbeatEnded
//	sends     Described, link.Call, link.Notice, link.Answer; its jobs send metadata.Submit, interbroker.Ask,
//	          link.Call, group.Propose, coordinatorkit.List and coordinator.Ask
//
// # Jobs
//
// A restore can outlast any request, so Begin only starts a job and Describe polls its progress. A job
// continues when its caller disconnects.
//
//	waiting   a job that writes waits for earlier jobs that write  → running
//	running   the job's goroutine reports progress                 → finished
//	finished  the results of the last maxFinished jobs are kept
//
// A full restore is followed by an immediate backup, because until then the newest backup has the offsets
// of the old cluster.
//
// # The schedule
//
// Only the controller (the metadata leader) writes scheduled backups: initialDelay after its start, and
// then once per interval. Other nodes check every leaderCheckInterval whether they have become the
// controller. A failed backup is retried after retryDelay, and an incomplete backup with exponential
// backoff from retryDelay. Failures are logged at most once per logInterval.
//
// The controller also verifies the newest backup, beside the backups and without delaying them. The schedule
// follows the time of the stored result, so restarts and new controllers do not change it. The first
// verification begins reverifyDelay after the start, and so does the next after a problem that no backup
// ends. One begins at once when a probe meets an archived chunk, but never within verifyRetryDelay of the
// last scheduled one. That delay doubles with each that cannot be finished, up to the interval.
//
// # Health
//
// The controller writes a heartbeat to the bucket, by which a restore elsewhere sees that the cluster runs.
//
// Every node probes the bucket by reading its owner and checking for a newer backup or verification. It does
// so every probeInterval, every reprobeInterval while probes fail, and when another node announces either. It
// also probes three times in each remote.grace, since that is how it refuses its clones (storage/archive).
// Every tickInterval it polls the other nodes for up to pollTimeout, so each node's status lists the problems
// of the whole cluster.
//
// Health reports a problem if no backup exists startupGrace after the start, or if the newest backup is
// older than overdueFactor intervals plus overdueMargin. It also does while the newest backup refers to a
// chunk that was found damaged, and while the last verification has another problem.
//
// # Bounds
//
//	what             bound        what happens there
//	unfinished jobs  maxOpen      Begin is refused
//	finished jobs    maxFinished  the oldest result is dropped
//
// Each step of a job has a timeout. The job as a whole has none, since its duration depends on the amount
// of data.
//
// The package is imported by actors/broker.
//
// This package is not part of the supported API.
package backup

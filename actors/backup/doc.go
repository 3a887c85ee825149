// Package backup writes backups to the bucket, restores from them, and tells whether both can be relied on.
// Package jobs does the work, package chunks moves the records, and package manifest has the format.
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
//	          link.Returned, link.Noticed
//	sends     Described, link.Call, link.Notice, link.Answer; its jobs send metadata.Submit, interbroker.Ask,
//	          link.Call and group.Propose
//
// # Jobs
//
// A restore may take longer than any request, so Begin only starts a job and Describe says how far it is. A
// job goes on when its asker is gone.
//
//	waiting    only jobs that write wait, for the one before them   → running
//	running    its goroutine tells the progress                     → finished
//	finished   the result is kept until mostFinished newer ones are
//
// A restore that is complete is followed by a backup at once: until then the newest one has the offsets of
// the old cluster.
//
// # The schedule
//
// Only the node that leads the metadata writes backups by itself: the first one firstTime after its start,
// then one in each interval. The others look every lookTime whether they lead by now. A backup that fails is
// tried again after retryTime, an incomplete one after pauses that double from there, and both are logged at
// most once in logTime.
//
// # Health
//
// Every node probes the bucket itself: it reads the owner and looks for a newer backup, every probeTime,
// every reprobeTime while that fails, and when another node announces a backup. Every tickTime it asks the
// other nodes for their problems, and waits up to pollTime. So each node's status has those of all.
//
// It is a problem that there is no backup, from startupTime after the start, and that the newest one is older
// than overdueFactor intervals and overdueMargin.
//
// # Bounds
//
//	what                 bound          what happens there
//	unfinished jobs      mostOpen       Begin is refused
//	finished jobs        mostFinished   the oldest is forgotten
//
// A job has no deadline as a whole, since its time follows the amount of records. Each of its steps has one.
//
// Imported by actors/broker.
package backup

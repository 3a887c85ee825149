// Package backup writes all that a cluster knows except its records to the bucket, on a schedule and on
// request, and restores a new cluster from there. The work is done by package jobs; the format is in package
// manifest.
//
//	actor     backup
//	parent    broker, if remote.url is set
//	children  none
//	owns      the schedule; the jobs of this node with their goroutines; the results of the last ones
//	on panic  rebuilt by the broker; its jobs end, and commands that wait for them are told so
//	loses     jobs under way: a backup is whole or not there, and a restore is repeated
//	mailbox   one by one
//	blocks    only when it stops, until its jobs have ended; each of them waits on a goroutine of its own
//	receives  Begin, Describe, due, progressed, finished
//	sends     Described; its jobs send metadata.Submit and interbroker.Ask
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
// tried again after retryTime, and logged at most once in logTime.
//
// # Bounds
//
//	what                 bound          what happens there
//	unfinished jobs      mostOpen       Begin is refused
//	finished jobs        mostFinished   the oldest is forgotten
//	time of a backup     backupTime     it fails
//
// Imported by actors/broker.
package backup

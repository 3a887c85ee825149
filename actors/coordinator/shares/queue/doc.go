// Package queue decides which job of a work queue is delivered next. Its Index has one entry for each
// unfinished job of a share-partition, without the job's content. So a job that waits costs no lock, and is
// read only twice: when it is added, and when it is delivered.
//
//	state      next       when
//	scheduled  blocked    it is due, and an earlier job of its key is unfinished
//	           ready      it is due otherwise
//	blocked    ready      the job before it in its key is finished
//	ready      running    Take
//	running    finished   Finish: it was accepted, or its dead letter is written
//	           delayed    Release, Delay
//	           ready      Return
//	delayed    ready      its backoff is over; it has kept its place at the head of its key
//
// # Order
//
// Jobs are ordered by the later of due time and append time, and then by offset. They are added in the order
// of the log, and a scheduled job joins its key just before the first job that was appended after its due
// time. Once all of the log is added, the clock takes the place of the append times. So a new leader, which
// builds its Index from the log and the durable share state, finds the same order. The exception is a job
// that is stamped just before another one is due, and reaches the partition just after that.
//
// The durable state has the delivery count of a job, but not the end of its backoff. A new Index therefore
// begins each backoff again.
//
// The package is pure: it uses no actors, clocks or logs. Imported by
// actors/coordinator/shares/sharepartition.
//
// This package is not part of the supported API.
package queue

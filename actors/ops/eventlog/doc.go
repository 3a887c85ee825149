// Package eventlog logs the events of a node, keeps them for a week, and reads those of all nodes.
//
//	actor     events
//	parent    broker
//	children  none
//	owns      the folder events of the data directory; the events that could not be written to it
//	on panic  rebuilt by the broker; the Recorder keeps what is pending
//	loses     the events that it has taken and not written, or could not write; the latter leave a gap
//	mailbox   one by one
//	blocks    on disk, while it appends events or reads them; nothing else waits for that
//	receives  Wake, retry, read, link.Noticed, link.Incoming
//	sends     found, link.Notice, link.Answer
//
// Events matter most while the cluster has no quorum or no space, so they do not go through Raft. Each node
// appends them to its own files, and sends those that only it sees to the next two nodes, which store them
// too. A Reader asks all nodes and merges their answers. So it has the events of a node that has died since.
//
// # Files
//
//	events/faults-MILLISECONDS.v1.jsonl    an events.Event on each line, from that time on
//	events/routine-MILLISECONDS.v1.jsonl   the same, for the kinds with the trait Routine
//	events/stopped, events/running         empty; has the first name from an orderly stop until the next start
//	events/gap-FROM-UNTIL-UNWRITTEN.v1     empty; its name says which events could not be written (gap.go)
//
// The lines are fsynced only at an orderly stop, since that could delay the WAL. A power failure costs the
// node its last ones, and a line that cannot be read is counted. Other files are left alone.
//
// # Bounds
//
//	what                   bound                      at the bound
//	a file                 512 KiB, or a day          the next one begins
//	the files of a name    16, and a week             the oldest is removed; a reader is told if that was early
//	unwritten events       1,000                      the oldest are dropped, and a reader is told
//	the wait for a node    readTimeout                a reader is told
//
// The broker, the admin API and the console import the package. It is not part of the supported API.
package eventlog

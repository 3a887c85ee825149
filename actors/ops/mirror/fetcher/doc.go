// Package fetcher copies the partitions of a mirror that this node leads and that one broker of the source
// leads. It fetches as a consumer does, up to the high watermark, and proposes each batch at its own offset.
//
//	actor     fetcher-<n>
//	parent    mirror-<name>
//	children  none
//	owns      the connections to one broker of the source; a cursor and a fetch position for each partition
//	on panic  stopped; its parent builds a new one, which checks each partition against the source again
//	loses     responses that are not committed yet: they are fetched again
//	mailbox   one by one
//	blocks    never
//	receives  Reassigned, group.Proposed, tick, wake, kafkaclient.Continuation
//	sends     group.Propose with partition.Follow, AppendCopied, NoteSource or DeleteRecords; metadata.Submit;
//	          Outdated to its parent
//
// # Lanes
//
// The partitions are spread over a fixed number of lanes, each a connection with a fetch session (KIP-227)
// and one fetch in flight. A lane sends its next fetch while the last response commits, and the other lanes
// use the link while it waits for a round trip. The topic of the schema registry has a lane of its own
// without a bandwidth limit, because records must not get far ahead of their schemas.
//
// # Cursors
//
//	step       waits for                                  next
//	resting    its backoff                                opening
//	opening    partition.Followed                         unchecked
//	unchecked  the source's offsets and leader epoch      fetching, or stopped if the source has diverged
//	fetching   records; the first must be its last batch  resting after any error, or stopped
//	stopped    mirror resume, which gives it a new cursor
//
// Every error and every new connection so lead through the check for divergence (tail.go). A lane never
// continues on a connection that it has not opened itself, since the broker may be another process by then.
//
// # Bounds
//
//	what                              bound                  at the bound
//	a response                        Assignment.FetchBytes  the rest comes with the next one
//	uncommitted bytes of a lane       the same               the lane waits
//	bytes per second of a mirror      Limiter                the lanes wait
//	the wait for a response           fetchTimeout           the cursors begin again
//	the wait for a commit             commitTimeout          the cursor begins again
//
// The package is imported by actors/ops/mirror/assigner. This package is not part of the supported API.
package fetcher

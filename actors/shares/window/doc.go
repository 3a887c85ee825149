// Package window remembers which records of one partition one share group has in hand: between the first
// record that is not final and the last one that was handed out (in Kafka's words from SPSO to SPEO). It is
// the memory of the leader; what of it is durable is in package actors/partition/shares.
//
//	state         next                      when
//	Available     Acquired                  Take
//	              Archived                  its batch was aborted, or compaction has removed it
//	Acquired      Acknowledged              accepted
//	              Available                 released by its holder, by the end of its lock or of its session
//	              Archived, Archiving       the same after the last attempt; rejected; a gap
//	Archiving     Archived                  Bury, once the record is in the dead-letter topic
//	Acknowledged  final
//	Archived      final
//
// Every change but an acquisition is part of a write, and counts once that is durable: until Commit a record
// is nobody's, and Undo gives it back to whoever had it. Acquisitions are not written: a new leader finds
// such records available, with the deliveries before. So the counts that workers see never fall.
//
// # Memory
//
// Neighbours that have everything in common are one run of 24 bytes, and runs leave no gaps. A record in
// flight costs two of them at worst: if all its neighbours have another fate.
//
// It knows no actor, no clock and no log. Imported by actors/shares/sharepartition.
package window

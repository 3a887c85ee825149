// Package deadletter writes records that workers of share groups could not process to the dead-letter topics of
// their groups (KIP-1191).
//
//	actor     letters
//	parent    shares
//	children  none
//	owns      the letters that are on their way
//	on panic  stopped; the manager builds a new one after a pause
//	loses     letters on their way: their records stay Archiving until their partition has a new leader, or its
//	          actor is built again, and are sent once more then
//	mailbox   one by one
//	blocks    on disk, when it copies old records
//	receives  Send, group.Proposed, link.Incoming, link.Returned, metadata.Submitted, again
//	sends     Delivered, once per Send; group.Propose (partitions that are led here), link.Call (other nodes),
//	          metadata.Submit (a topic that is to be made)
//
// A letter goes to the partition of the topic that the partition of the record has by its number. It has six
// headers: where the record was, which group gave it up after how many deliveries, and why; with
// errors.deadletterqueue.copy.record.enable also key, value and headers of the record.
//
//	what is wrong                               what happens
//	no topic, and none may be made; the topic   the letter is given up at once
//	does not allow letters, or has a wrong name
//	no leader, a full disk, a lost link         it is tried attempts times, with growing pauses, and given up
//	a record too large for the topic            it goes without its content
//	a record that cannot be read                the same after attempts reads, and the log has the cause
//
// A record whose letter is given up is archived all the same, as in Kafka: it must not hold up its group. The
// log says so, and chronik_share_dead_letters_total counts it.
//
// Imported by actors/shares/sharepartition and actors/shares.
package deadletter

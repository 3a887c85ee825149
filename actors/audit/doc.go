// Package audit records who did what: logins, refusals and changes.
//
//	Name      audit
//	Parent    broker
//	Children  none
//	Owns      the counts of what each host may still have recorded; records on their way to the topic
//	On panic  stopped; the broker builds another
//	Loses     records that were not in the topic yet: their lines are in the log. Events that waited are
//	          counted as left out. The counts since the last report, and what hosts may still have recorded
//	Mailbox   one by one; a node that stops in order lets it be emptied first
//	Blocks    never, apart from writing to the log
//	Receives  recorded (Recorder); report, flush, overdue (itself); metadata.Submitted, group.Proposed,
//	          link.Returned; link.Incoming (the same actor on other nodes)
//	Sends     metadata.Submit, group.Propose, link.Call, link.Answer
//
// Connections, request handlers and the HTTP listener tell a Recorder, by request.Env. That takes less than a
// microsecond, whatever becomes of the event, and nobody waits for it.
//
//	event         is recorded                                           resources
//	login         when a client has proven who it is, each time         none
//	failed login  when it could not; the principal is what it claimed   none
//	refusal       when it lacks a permission                            what it was refused
//	change        when an API that changes the cluster was answered     what was to be changed, by outcome
//
// # Log and topic
//
// Each event is one line of the log. If it is switched on, it is also a record of the topic __chronik_audit:
// a Record in JSON, without a key. The topic has one partition, so that all nodes write in one order; whoever
// does not lead it sends its records to the leader. A write whose outcome is unknown is repeated, and readers
// can tell records that come twice by their node and number. The topic is made with the first record.
//
// Passwords, keys and tokens are in neither. Clients write part of the text, so each is cut at 256 bytes, and
// quoted as JSON.
//
// # Bounds
//
//	                     each host, then a minute    all hosts, then a minute
//	logins               100, 60                     500, 120
//	failed logins        20, 6                       100, 30
//	refusals             20, 6                       100, 30
//	changes              500, 60                     2000, 120
//	waiting for actor    1024 events of each kind
//	waiting for topic    4 MiB
//	topic                1 GiB and 30 days, by its configs
//
// What is beyond is counted, and each minute a line, and a record, says how many events of which kind were
// left out: for the five hosts with the most, and for all others together.
//
// It decides nothing: neither who may do something nor who somebody is. Imported by actors/request and
// actors/broker.
package audit

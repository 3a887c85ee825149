// Package audit writes the audit log: authentications, authorization failures, changes to the cluster and
// forced disconnects.
//
//	Name      audit
//	Parent    broker
//	Children  none
//	Owns      the rate limits of each host; the records that are queued for the audit topic
//	On panic  stopped; the broker builds another
//	Loses     records not yet in the topic (the log has them); the rate limits and their counts of
//	          omitted events. Events in the mailbox are counted as omitted
//	Mailbox   one by one; drained during a controlled shutdown
//	Blocks    never, apart from writing to the log
//	Receives  recorded (Recorder); report, flush, overdue (itself); metadata.Submitted, group.Proposed,
//	          link.Returned; link.Incoming (the same actor on other nodes)
//	Sends     metadata.Submit, group.Propose, link.Call, link.Answer
//
// Connections, request handlers and the HTTP listener pass events to the Recorder in request.Env. The call
// takes less than a microsecond and never blocks.
//
//	event         is recorded when                                   resources
//	login         a client authenticates or re-authenticates         none
//	failed login  authentication fails; the principal is unverified  none
//	refusal       authorization fails                                those denied
//	change        a request that changes the cluster is answered     those affected, by outcome
//	disconnect    the broker closes a connection to end its access
//
// # Log and topic
//
// Each event is one log line. If the audit topic is enabled, the event is also appended to __chronik_audit,
// as a JSON Record without a key. The topic is created on first use. Its single partition orders the events
// of all nodes, which forward their records to the leader. A write with an unknown outcome is retried, and
// readers recognize duplicates by node and number.
//
// Events never contain passwords, keys or tokens. Clients control some fields, so each field is truncated
// to 256 bytes and quoted as JSON.
//
// # Bounds
//
//	                      each host: burst, per minute  all hosts: burst, per minute
//	logins                100, 60                       500, 120
//	failed logins         20, 6                         100, 30
//	refusals              20, 6                         100, 30
//	changes               500, 60                       2000, 120
//	disconnects           20, 6                         100, 30
//	queued for the actor                                1024 events of each kind
//	queued for the topic                                4 MiB
//	topic retention                                     1 GiB and 30 days, configurable
//
// Events above a limit are only counted. Once a minute, log lines and records give the number of omitted
// events of each kind, for the top five hosts and for all other hosts together.
//
// The package neither authenticates nor authorizes. It is imported by actors/request and actors/broker.
//
// This package is not part of the supported API.
package audit

// Package call implements the actor of one Kafka request that cannot be served immediately. The actor queries
// other actors or reads the disk, and responds when all replies have arrived or the deadline has passed.
//
//	actor     call-<correlation>
//	parent    conn-<n>
//	children  none
//	owns      one request: its task, the number of pending replies, its deadline
//	on panic  stopped, as after a hang; the connection closes
//	loses     nothing that other actors need
//	mailbox   one by one
//	blocks    on disk, if the task documents that
//	receives  the replies to the queries and timers of its task, expired, request.Abandon
//	sends     the queries of its task; request.Done to the connection, exactly once
//
// The logic of the request is in its Task, a plain value that sends the queries and builds the response from
// their replies.
//
//	state    event    next
//	waiting  reply    waiting, or done if no further reply is pending
//	waiting  expired  done; the task reports a timeout for each missing reply
//	done              the actor stops, and later replies are dropped
//
// The package knows no particular API. It is imported by the handlers under actors/request/api and by the
// packages that run their tasks, such as actors/frontend/conn.
//
// This package is not part of the supported API.
package call

// Package admin is the HTTP listener of a node: metrics, health, status, administration and profiles.
//
//	actor     admin
//	parent    broker
//	children  none
//	owns      the HTTP listener and its server goroutine
//	on panic  stopped and rebuilt by the broker with growing back-off; clients of Kafka notice nothing
//	loses     HTTP requests in flight
//	mailbox   one by one
//	blocks    no; requests are answered on the server's own goroutines from immutable values and counters,
//	          and only logins, plans and changes wait there, for 20 s at most
//	receives  link.Incoming, served, reopen (private)
//	sends     Opened or Failed to Options.Owner; link.Call, link.Answer
//
// # Routes
//
// routes.go has the table of all routes, each with its permission; docs/reference/http-api.md shows it. With
// the parameter node, a GET or a change that the table marks is relayed: GET /admin/tree?node=3 goes over the
// link to node 3, whose own listener may be open to its machine only.
//
// actions.go declares each change of the cluster once: its body, route, permission, audit text and request to
// the controller. The broker, the admin client, the console and the command line read that declaration; see
// Change. These changes have responses of their own:
//
//	POST /admin/clients/kill  {"user": "ann"} closes connections, and answers with them; see KillClients
//	POST /admin/scrub         begins a scrub pass on one node, and answers with a ScrubReport
//	POST /admin/settings      {"key": "log.retention_time", "value": "30d"}; see ChangeSetting
//
// Backups and restores are jobs of the node that receives the request. The response is a Job: 202 with its id
// while it runs, then 200 with its result, or 409.
//
//	POST /admin/backup        writes a backup to the bucket
//	GET /admin/backups        reads and lists the backups
//	POST /admin/restore       {"from": "s3://bucket/prefix", "backup": "1-00000042", "dry_run": true}
//	GET /admin/jobs/<id>      the progress of a job
//
// Paths without a route are left to Options.Pages, the console, which has its own logins. At / browsers get
// that, and programs a list of the routes.
//
// With Options.TLS all of it is served over HTTPS only.
//
// With admin.faults, which is for tests, actors can be made to fail and the clock to jump:
//
//	POST /admin/faults        {"path": "broker/raft/group-*", "message": "group.Propose", "nth": 3, "point":
//	                          "middle", "do": "panic"}; see kit.Fault
//	GET /admin/faults         lists the armed faults and how often each has struck
//	DELETE /admin/faults      disarms all and ends their stalls, and removes the node's faults on requests
//	/admin/faults/requests    arms, lists and removes faults on Kafka requests, on all nodes; see RequestFault
//	POST /admin/clock         {"jump_ms": 5400000} sets the clock of all actors forward, a negative one back
//
// Any node of the cluster accepts these requests. The response is {"success": true, "message": "..."}, with
// status 200 when it is done, 202 when it is still going on, 400 for a malformed request, 409 when it is not
// possible (the message says why), and 504 when there was no answer in time.
//
// # Authentication and authorization
//
//	a request from   is authenticated by                       and authorized by
//	the listener     API key, password, token or certificate   the table and the ACLs
//	the console      its session                               the same
//	a peer link      the node that relays it                   the node that relays it
//
// Without an API key and without Access.RequireLogin, a local caller needs no credentials. WhyNotLocal
// decides what is local, for the console too.
//
// # What it does not do
//
// The package does not speak the Kafka protocol and sends requests to no actor but the peer links. Its data
// and its changes come from the functions in Options. The broker, the console, the admin client (the packages
// below client) and the command line import it. This package is not part of the supported API.
package admin

// Package pages is the console: what people see of a node and its cluster in a browser, and change there.
//
// # How a page comes about
//
// A page is one Go file and one template. It shows what a command of chronik-server prints with --json, and
// its forms run commands: what those compute and say is not written a second time. The commands run in this
// process, with a client that acts as the person who looks (see package console).
//
//	file          has
//	site.go       the way of a request: headers, who it is, which page
//	door.go       who may look; login and logout
//	sso.go        single sign-on; sso_state.go binds it to a browser
//	sessions.go   who has logged in
//	people.go     the Kafka clients of people, closed when they look away
//	page.go       what a page and an action are; forms that show first what will happen
//	visit.go      what a page can ask: run a command, a Kafka client, a node
//	live.go       pages that go on while somebody looks
//	traces.go     values of the last minutes, for rates and curves
//	render.go     templates and their functions
//	table.go      long lists: search and pages, on the server
//	overview.go, topics.go, topic.go, …   one page each, with a template of the same name
//
// Templates have two parts. "live" is what the cluster says; it is made anew while somebody looks. "fixed"
// has the forms, which nothing disturbs.
//
// # Who may look
//
// People log in with the name and the password that they have for Kafka. A session is a random number in a
// cookie that no script can read (HttpOnly, SameSite=Strict, Secure over HTTPS). This node keeps its hash,
// who it is, and the seal of the password, nothing else: a session ends with the password, after sessionIdle
// without a look, after sessionTime, and when the node restarts. There are mostSessions at most; the one that
// was not used for longest makes room.
//
// A session from single sign-on has the groups of the token in place of the seal, and ends with the token.
//
// Where nobody logs in anywhere, the console is for browsers on this machine only: the address must be
// loopback, the Host one of its names, so that no page of the world outside can point its own name here, and
// no proxy may stand before it, since that speaks for anybody.
//
// Forms are taken only from pages of this console: browsers say where a form stands (Sec-Fetch-Site, or
// Origin), and the cookie does not travel with others. Pages name their own files only in the
// Content-Security-Policy, no script or style stands in a page, and scripts make markup from one place only
// (Trusted Types).
//
// Text of others is text: templates escape it for the place where it stands, and marks that would change the
// direction of writing, or do not show, are written out before a page leaves.
//
// # What it costs
//
// Nothing while nobody looks: clients close, and nothing is kept up to date. All who look at the same
// thing with the same rights share one renderer, which sends a part only if it has changed. All renderers
// together pause restTimes as long as they have worked, so that pages of a large cluster change less
// often. A hidden tab does not look. An action is an ordinary request with a deadline; pages have no actor
// of their own, since nothing of theirs outlives a look. What runs for longer in another node, such as a
// search, runs there as an actor below console, and ends when nobody asks for its results.
//
// It is imported by cmd and by tests.
package pages

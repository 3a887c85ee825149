// Package pages is the web console, in which users inspect and change a cluster from a browser.
//
// # Structure
//
// A page is one Go file and one template. It runs operations of the admin client (internal/adminclient),
// which the command line uses too, and renders their results. The operations run in this process, with a
// Kafka client that is authenticated as the console user (see package console).
//
//	site.go          routing and security headers
//	login.go         authentication, login and logout
//	sso.go           OIDC single sign-on; sso_state.go binds it to a browser
//	sessions.go      login sessions
//	client_pool.go   the users' Kafka clients
//	page.go          pages and their forms
//	change.go        how a form becomes a change of the admin client, whose plan is confirmed and applied
//	request.go       what a page can call: operations, a Kafka client, the admin API
//	registry.go      requests to the schema registry; records_schema.go decodes and encodes records
//	live.go          live updates with server-sent events
//	charts.go        the data of charts, from package history; static/charts.js draws it with uPlot
//	load.go          the list of pages, and what the first console of a program sets up
//	render.go        templates
//	pagination.go    server-side search and paging of long lists
//	sorting.go       table columns and their order
//
// A template has two parts. "live" shows the state of the cluster, and is rendered again while the page is
// open. "fixed" has the forms, which updates do not disturb.
//
// # Security
//
// Users log in with their Kafka name and password. A session is a random value in a cookie (HttpOnly,
// SameSite=Strict, and Secure over HTTPS). The node keeps only the value's hash, the principal and a
// fingerprint of the credentials. A session ends when the password changes, after sessionIdle without a
// request, after sessionTime, and when the node restarts. Beyond maxSessions, the least recently used session
// is evicted. A session from single sign-on has the token's groups in place of the fingerprint, and expires
// with the token.
//
// On a cluster without authentication, the console serves only local browsers. The peer address must be
// loopback, the Host header must name this machine (against DNS rebinding), and no proxy may have forwarded
// the request.
//
// Against CSRF, forms are accepted only from the console's own origin (Sec-Fetch-Site or Origin). Against
// XSS, the Content-Security-Policy allows only the console's own files, pages have no inline script or style,
// and scripts create markup through one Trusted Types policy. Templates escape untrusted text, and control
// characters and bidirectional marks are made visible.
//
// # Cost
//
// An unused console costs only the samples of package history: idle clients are closed and nothing is
// refreshed.
//
// Browsers with the same page and identity share one renderer, which sends only a part that has changed. All
// renderers together pause pauseFactor times as long as they work, so the pages of a large cluster update
// less often. A hidden tab gets no updates. An action is an ordinary request with a deadline, so pages need
// no actor. A search runs in steps, as actors below console on the partition leaders.
//
// cmd/chronik-server passes New as broker.Options.Pages. This package is not part of the supported API.
package pages

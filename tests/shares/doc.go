// Package shares tests share groups on clusters of real server processes, with real clients.
//
// Workers accept, release, reject and renew records at random, sleep over their work until its lock ends,
// and die with records in hand, while partition leaders are killed or cut off, or actors crash. All that they
// were told goes into a history, in which package history looks for what must not be.
//
// The tests run side by side and cause 16 faults each. With CHRONIK_SOAK=30m each goes on for at least that
// long.
//
// It has only tests.
package shares

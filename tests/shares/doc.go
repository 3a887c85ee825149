// Package shares tests share groups on clusters of real server processes, with real clients.
//
// Workers accept, release, reject and renew records at random, sleep over their work until its lock ends,
// and die with records in hand, while partition leaders are killed or cut off, or actors crash. All that they
// were told goes into a history, in which package history looks for what must not be.
//
// It has only tests.
package shares

// Package restore compares what imports, backups and restores produce with a model of the cluster.
//
// A seed chooses a history for real brokers that run in memory and in virtual time: topics are created,
// written, compacted, truncated, deleted and created again, while configs, ACLs and group offsets change.
// The commands run at random points of the history, often on a bucket that fails. A command that succeeds
// must have produced what the model has. A command may fail only for a reason that the model knows, must
// name that reason, and must succeed when it is repeated after the reason is gone.
//
//	go test ./tests/seeded/restore -run TestSeeds -seeds 1000 -v       many histories, with their outcomes
//	go test ./tests/seeded/restore -run TestSeeds -seed 7 -seeds 1     one history; -logs adds the nodes' logs
//	go test ./tests/seeded/restore -run TestPlanted -tags simbugs      the model finds two deliberate bugs
//	go test ./tests/seeded/restore -run none -bench . -benchtime 1x    backups of a compacted topic of 1 GiB
//
// A seed does not fix the order in which goroutines run, so a fault may hit another request in the next run.
// Use -count to repeat a rare failure.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package restore

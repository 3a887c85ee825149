// Package restore compares what imports, backups and restores produce with a model of the cluster.
//
// A seed chooses a history for real brokers that run in memory and in virtual time: topics are created,
// written, compacted, truncated, deleted and created again, while configs, ACLs and group offsets change.
// The commands run at random points of the history, often on a bucket that fails. A command that succeeds
// must have produced what the model has. A command may fail only for a reason that the model knows, must
// name that reason, and must succeed when it is repeated after the reason is gone.
// With every third seed the bucket is an S3 service, whose proxy may answer with a bare 404, 400, 403 or 200.
//
//	go test ./tests/seeded/restore -run TestSeeds -seeds 1000 -v       many histories, with their outcomes
//	go test ./tests/seeded/restore -run TestSeeds -seed 7 -seeds 1     one history; -logs adds the nodes' logs
//	go test ./tests/seeded/restore -run TestPlanted -tags simbugs      the model finds two deliberate bugs
//	go test ./tests/seeded/restore -run none -bench . -benchtime 1x    backups of a compacted topic of 1 GiB
//
// Add the build tag synctests, without which a mutex of franz-go can stop virtual time.
//
// # The bank
//
// TestBank checks that a backup is one consistent cut. Its programs run all the time: tellers transfer money
// between compacted, tiered and plain topics in transactions, of which some are long and some are aborted;
// orders pass through two exactly-once stages and an at-least-once consumer; schemas evolve. Backups are
// taken while leaders move, nodes restart, links stall and the bucket is slow. The cluster is lost at any
// moment, and the programs go on in the restored one with the producer ids, leader epochs and schema ids that
// they had.
//
// A ledger has what the programs have sent and what was acknowledged. After each restore, and at the end:
//
//   - Each transaction is absent, or whole with all that was acknowledged before it. The sums balance.
//   - The output of each stage matches its committed offsets, and in the end has every input.
//   - Each record has its offset, and decodes as it was written.
//   - Everything is there that was acknowledged before the backup began.
//   - The restore counts the tiered records that are newer than the cut, and they stay in the bucket.
//
// TestBank takes the flags of TestSeeds, and TestPlanted includes two bugs for it.
//
// # The bank with a standby
//
// TestStandby runs the same programs on two clusters that mirror each other, of one or three nodes with the
// same faults. An operator switches as planned, holds drills, moves a group back, and loses either cluster,
// sometimes for hours. Commands are interrupted and repeated. A lost source comes back with a client.
//
//   - After a promotion or a consistent failover, the audits of a restore hold, and the programs go on.
//   - After any failover, no group has skipped an input.
//   - No record or offset of a drill outlives its discard.
//   - A former source that takes records is reported or fenced, and its reverse saves what the bank lacks.
//
// make mirror-seeds runs 1,000 seeds, and TestPlanted includes three bugs for it.
//
// # Repeating a failure
//
// A seed does not fix the order in which goroutines run, so a fault may hit another request in the next run.
// Use -count to repeat a rare failure.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package restore

// Package integrity damages the files of real brokers, which run in memory and in virtual time.
//
// A workload makes every kind of file appear. TestMatrix surveys the data directory, and gives each kind of
// file each fault of package damage, on a running and on a stopped node. The node is a leader or a follower
// among three, or a single node. Raw fetches are compared with what was written, so no client hides a wrong
// byte. Three nodes must repair everything without a command. A single node may lose only the batches that
// were hit, must name them, and must be healthy after a salvage. TestMatrixOfShards does the same for the
// files of further shards and disks. Lost parts of a WAL on a further disk get a salvage in a cluster too.
//
//	go test ./tests/seeded/integrity -timeout 1h                           all cases; -short runs a sample
//	go test ./tests/seeded/integrity -timeout 1h -seed 7                   other files and positions
//	go test ./tests/seeded/integrity -run Matrix/KIND/FAULT/STATE/ROLE     one case; -logs adds the nodes' logs
//
// Add the build tag synctests, without which a mutex of franz-go can stop virtual time.
//
// A seed does not fix the order in which goroutines run, so a position in the WAL may hit another record in
// the next run.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package integrity

// Package erasure checks that deleted records are in no file once storage.erase_after has passed.
//
// A seed chooses a history for one or three brokers that run in memory and in virtual time. Every value has a
// unique mark. Values are written beside a topic that keeps everything, and removed by compaction, retention,
// DeleteRecords and the deletion of topics, while nodes restart and lose power. A value that is no longer
// served must then leave all disks in time, all others must stay intact, and no node may copy more bytes than
// were produced. With an odd seed, each node has two disks or two shards.
//
//	go test ./tests/seeded/erasure -run TestSeeds -seeds 1000          many histories
//	go test ./tests/seeded/erasure -run TestSeeds -seed 7 -seeds 1     one history
//	go test ./tests/seeded/erasure -run TestPlanted -tags simbugs      the histories find a deliberate bug
//
// Add the build tag synctests, without which a mutex of franz-go can stop virtual time.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package erasure

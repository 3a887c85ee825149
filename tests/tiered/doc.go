// Package tiered shows that no record is lost or changed on its way through a bucket.
//
// Real server processes use a real S3 server, SeaweedFS, through a proxy that cuts, delays, corrupts,
// throttles and refuses, and that holds a chosen request while its sender is killed. install.sh installs
// SeaweedFS into the user's cache directory, once. Where it cannot, these tests say so and skip, and with
// CI=true they fail. Power loss and the time bounds are tested in this process, in virtual time, on
// simulated disks with a folder for a bucket.
//
//	file             shows
//	service_test     the real server does what storage/bucket takes S3 for
//	faults_test      three nodes and a bad way to the bucket, with transactions; a wiped replica
//	kill_test        kill -9 at each step of upload and removal
//	power_test       power loss at each file operation of them; -seed repeats a run, -seeds makes more
//	away_test        a dead bucket, wrong keys, clocks apart, a disk that fills meanwhile
//	silent_test      a bucket that answers nothing delays no producer and no reader of local records
//	changed_test     objects that are changed or gone; two clusters on one prefix; what nothing refers to
//	restore_test     a cluster that is destroyed under load and restored
//	large_test       segments that are read in several parts
//	bench_test       the latency of producers, and the rate of reading against a bare client
//
// The benchmarks print their figures beside the goals. They are small unless they are given a size, and
// need a quiet machine, and room for the bytes and a third more in the temporary folder:
//
//	go test -timeout 0 -v -run '^$' -bench . -benchtime 1x ./tests/tiered -bytes 20000000000
//
// A real bucket takes neither processors nor disk from the node. With -apart this one takes as little as it
// can, which tells what producers pay for tiering itself. It needs 2 GB in /dev/shm:
//
//	go test -timeout 0 -v -run '^$' -bench Producing -benchtime 1x ./tests/tiered -bytes 20000000000 -apart
//
// It has only tests; nothing imports it.
package tiered

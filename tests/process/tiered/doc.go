// Package tiered checks that tiered storage (KIP-405) neither loses nor alters records.
//
// Real server processes use a real S3 server, SeaweedFS, through a proxy that cuts, delays, corrupts,
// throttles and refuses, and that holds a chosen request while its sender is killed. install.sh installs
// SeaweedFS into the user's cache directory, once. Where it cannot, these tests say so and skip, and with
// CI=true they fail. Power loss and the time bounds are tested in this process, in virtual time, on
// simulated disks with a folder for a bucket. "make azure" runs the tests of real processes on Azurite.
//
//	file             shows
//	service_test     the S3 server behaves as storage/bucket assumes
//	faults_test      three nodes and a faulty connection to the bucket, with transactions; a wiped replica
//	kill_test        kill -9 at each step of upload and removal
//	power_test       power loss at each file operation of them; -seed repeats a run, -seeds makes more
//	outage_test      an unreachable bucket, wrong credentials, clock skew, a disk that fills meanwhile
//	silent_test      a bucket that answers nothing delays no producer and no reader of local records
//	changed_test     objects that are changed or gone; two clusters on one prefix; orphaned objects
//	restore_test     a cluster that is destroyed under load and restored
//	large_test       segments that are read in several parts
//	bench_test       the latency of producers, and the rate of reading against a bare client
//
// The benchmarks print their figures beside the goals. They are small unless they are given a size, and
// need a quiet machine, and room for the bytes and a third more in the temporary folder:
//
//	go test -timeout 0 -v -run '^$' -bench . -benchtime 1x ./tests/process/tiered -bytes 20000000000
//
// A production bucket does not compete with the node for CPU or disk. With -apart, the test's bucket uses as
// little of both as possible, which isolates the cost of tiering for producers. The flag needs 2 GB in
// /dev/shm:
//
//	go test -timeout 0 -v -run '^$' -bench Producing -benchtime 1x ./tests/process/tiered \
//	  -bytes 20000000000 -apart
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package tiered

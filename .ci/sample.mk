# The fixed sample of the long suites, which .ci/run runs after `make test`. `make verify` runs these suites whole.
# Each test that is named here must exist and pass. The file budgets has the CPU time of each stage.
.PHONY: ci-build ci-compat ci-processes ci-clients ci-programs ci-console ci-seeds ci-chaos ci-race

ci-build:
	@GOGC=400 $(RUNNER) stage build go run -exec true ./cmd/chronik-server

# The interfaces of the last release, the data of every release, the rolling upgrade and the upgrade by a full stop.
ci-compat:
	@$(RUNNER) test compat -timeout 30m -skip 'FurtherDisks/(^0.[124]|-1-|-stopped-)|FullStop/from_0.4' -- \
	  ./tests/compat/released ./tests/compat/upgrade

# Kills at arbitrary moments, lost disks and full disks, which is where acknowledged records are at risk.
# Also the counts of what the everyday path costs.
ci-processes:
	@$(RUNNER) test processes -parallel 3 -timeout 30m -- \
	  ./tests/process/cluster TestLeaderKilled TestLeaderFrozen TestWholeClusterKilled TestWipedNodeDoesNotVote \
	    TestDiskReplaced TestNodeAddedPartitionsMovedNodeRemoved TestHungWALLosesItsLeadersAndExits \
	    TestNoHarmWhenAllNodesArePaused \
	  ./tests/process/crash TestNothingAcknowledgedIsLost TestKillsDuringCompactionLoseNoKey \
	  ./tests/process/txn TestAChainTakesEveryRecordOnce \
	  ./tests/process/shares TestConsumersShareRecordsUnderKills \
	  ./tests/process/chaos TestDevServesAndLeavesNothing TestAFailureIsShrunkReportedAndRepeated \
	  ./tests/process/costs TestNoCostRises \
	  ./tests/process/disk TestFullDisk \
	  ./tests/process/certs TestLinksTakeRenewedCertificates \
	  ./tests/process/commands TestATopicFromBeginningToEnd TestGroupsAreMoved TestImportingTopics \
	  ./tests/process/hostile TestNonsenseClosesOnlyItsConnection TestBadBatchesAreRefusedWithTheirCode \
	  ./tests/process/tiered TestPowerLossAtEachStep

# The Java client and librdkafka, which most applications use. Each also reads what the others have written.
ci-clients:
	@ONLY=java,confluent,kcat,transactions RECORDS=10000 $(RUNNER) stage clients bash tests/interop/run.sh

# The linters of the programs for the command chaos and for `make haul`, and one seed of the manual's Python program.
ci-programs:
	@bash tests/interop/chaos/run.sh -run TestCorrectProgramsPass/the_guide -seeds 1

# The linters of the browser scripts, and every page in Chromium, also while a node dies.
ci-console:
	@$(RUNNER) stage console bash tests/interop/console/run.sh console.test.js records.test.js login.test.js

# The first seeds of the simulation, of power loss, of restores and of erasure. Most planted bugs show within a few seeds.
# Of the matrix of damaged files, one case for each kind of file.
DAMAGE_IN_VERIFY := TestUndamaged|TestAllReplicasDamaged/(compacted|kept|recent)|TestAllReplicasDamaged/holes/4096
SIM_IN_VERIFY    := TestReconcilerSeeds|Test.+SeedIsReplayed|TestOldDisksOfMostNodes|TestAFirstCopy
ci-seeds:
	@$(RUNNER) test seeds -short -timeout 30m -skip '$(DAMAGE_IN_VERIFY)|$(SIM_IN_VERIFY)' -- \
	  $(filter-out %/chaos,$(call among,$(SEEDED)))

# Crashes of every kind of actor, which have found files that were released twice, and a sample of the hangs,
# lost messages, failed disks and broken links. Then the chaos kit, on the example's programs with and without mistakes.
ci-chaos:
	@CHRONIKTEST_SEEDS=1-2 $(RUNNER) test chaos -short -timeout 30m -tags synctests -- ./tests/seeded/chaos ./tests/seeded/queues \
	  ./examples/mistakes

# The mailboxes, the peer links and the WAL, which share memory between goroutines.
ci-race:
	@$(RUNNER) test race -race -short -timeout 30m -- ./actors/kit ./internal/rawio ./raftactor/link/... ./storage/walactor

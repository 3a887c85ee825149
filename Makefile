# Bare `make` lists the targets. `make test` needs Go and nothing else; docs/internals/testing.md says what the others need.
SHELL       := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS   += --no-print-directory
.PHONY: help build run test verify test-changed vet lint unit plain race faults processes seeds report fuzz interop imports mirrors console \
        answers-record bench bench-peers bench-publish bench-goals bench-embedded lint-modules bench-short measure sim sim-hours soak dist packages \
        bench-cluster capacity bench-console bench-registry bench-mirror bench-tenants avro frames overload mirror-seeds space-seeds queue-seeds mistakes manual verify-status restarts \
        race-packages race-mixed race-chaos seeded chaos model chaos-programs haul short-haul

# All tests but those of `make race` are built in this one configuration, so Go compiles each package once. With -trimpath,
# all checkouts share the build cache. Without debug information, compiling takes a sixth less CPU time; for a debugger,
# use a plain `go build`. tests/goflags.sh has the same flags for scripts.
export CGO_ENABLED := 0
export GOFLAGS     := $(sort $(shell go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false)

PACKAGES ?= ./...
SINCE    ?= HEAD
FUZZTIME ?= 20s
SOAKTIME ?= 30m
HAULTIME ?= 1h
SIMTIME  ?= 1m
SIMHOURS ?= 1000

# The folder of a package decides which target tests it. `make test` has all packages outside these folders.
PROCESSES := ./tests/process/% ./tests/compat/% ./tests/interop/packages ./tests/repo/pages ./examples/%
SEEDED    := ./tests/seeded/%
INTEROP   := ./tests/interop/console/% ./tests/interop/imports ./tests/interop/mirrors ./tests/interop/manual ./tests/interop/restarts \
             ./tests/interop/chaos ./tests/interop/haul ./tests/interop/ldap ./tests/interop/kerberos
# `make race` leaves out the tests that compute for a long time on one goroutine, and those that move hundreds of
# megabytes or count allocations.
SEQUENTIAL := ModelOfReassignment|CommandsInDocumentsAreUnderstood|AliasesParseLikeTheirNames
BULK       := KeepToTheirQuotas|LongPollsHoldNo|AllocationsPerRequest|BudgetHoldsBack|RecordInFlightCosts|PiecesArrive|TenThousand

# `make verify` gives some stages only the CPU time that the others leave, so they may wait for most of its run.
LOW_PRIORITY := -timeout 4h

RUNNER   = go run ./tests/harness/runner
# SELECTED lists the directories of PACKAGES, and $(call among,PATTERNS) those of them that match, in the given order.
SELECTED = $(eval SELECTED := $(subst $(shell go list -m),.,$(shell go list $(PACKAGES) || echo FAILED)))$(CHECKED)
CHECKED  = $(if $(filter FAILED,$(SELECTED)),$(error go list $(PACKAGES) has failed),$(SELECTED))
among    = $(foreach pattern,$(1),$(filter $(pattern),$(SELECTED)))
# $(call marked,LINE) lists those of them in which a test file has that line.
marked   = $(sort $(patsubst %/,%,$(dir $(shell grep -lx '$(1)' /dev/null $(wildcard $(SELECTED:%=%/*_test.go))))))

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

build: ## build bin/chronik-server, one static binary
	go build -tags grpcnotrace -o bin/chronik-server ./cmd/chronik-server

run: build ## build and start one node: Kafka on port 9092, data in ./data
	./bin/chronik-server start

test: unit vet ## run go vet, and the unit and in-process tests; needs only Go

verify: ## run every suite, or STAGES, unless it has passed with the same inputs; takes hours, and needs Linux and root
	@. tests/stages.sh; $(RUNNER) verify $(STAGES)

verify-status: ## print which stages of `verify` have passed with the current files; fails unless all have
	@$(RUNNER) status

test-changed: ## run the Go tests that the changes since the commit SINCE (HEAD) can affect
	@packages=$$($(RUNNER) affected '$(SINCE)' | xargs); \
	  if [ -z "$$packages" ]; then echo "nothing has changed since $(SINCE)"; \
	  else $(MAKE) plain vet lint race faults PACKAGES="$$packages"; fi

# The heaps of tests are small, so fewer collections save much CPU time. `make plain` keeps the default collector.
unit:
	@GOGC=400 $(RUNNER) test unit -short $(if $(CI),,-cached) -- $(filter-out $(PROCESSES) $(SEEDED) $(INTEROP),$(SELECTED))

plain: ## run what a plain `go test ./...` runs: the tests of `make test` with all their seeds
	@$(RUNNER) test plain -- $(SELECTED)

vet:
	@GOGC=off GOMEMLIMIT=1500MiB $(RUNNER) stage vet go vet $(PACKAGES)

lint: ## run gofmt and the staticcheck that go.mod pins
	@GOGC=400 $(RUNNER) stage lint bash -euc '! gofmt -l */ | sed "s/^/not formatted: /" | grep .  || exit 1; \
	  go run honnef.co/go/tools/cmd/staticcheck $(PACKAGES)'

lint-modules: ## lint the embedded benchmark and the packager, which are modules of their own
	@GOGC=400 $(RUNNER) stage lint-modules bash -euc 'staticcheck=$$(go tool -n staticcheck); \
	  go vet -C packaging/dist .; cd tests/bench/embedded; go vet .; "$$staticcheck" .'

race: race-packages race-mixed race-chaos ## run the tests of concurrent code under the race detector, which needs a C compiler
race-packages:
	@$(RUNNER) test race -race -short -timeout 30m -skip '$(SEQUENTIAL)|$(BULK)' -- $(call marked,//test:race)
race-mixed:
	@$(RUNNER) test race-mixed -race -short -timeout 30m -run '^TestConcurrent' -- $(call marked,//test:race TestConcurrent)
race-chaos:
	@$(RUNNER) test race-chaos -race -short -timeout 30m -tags synctests -- $(call among,./tests/seeded/chaos ./tests/seeded/queues)

queue-seeds: ## judge a work queue by the model of its rules, under faults with 1,000 seeds
	@CHRONIKTEST_SEEDS=1-1000 $(RUNNER) test queue-seeds -tags synctests $(LOW_PRIORITY) -- $(call among,./tests/seeded/queues)

faults: ## run `processes` and `seeds` side by side
	@$(MAKE) -j 2 -k processes seeds

# Eight tests at once keep two cores busy. With more, each gets so little CPU time that it nears its deadlines.
processes: ## kill, freeze, cut off and upgrade real servers; hostile clients; bad buckets; all commands
	@$(if $(call among,$(PROCESSES)),go run -exec true ./cmd/chronik-server)
	@$(RUNNER) test processes -p 2 -parallel 4 -timeout 40m -- \
	  $(filter-out %/mistakes,$(call among,$(PROCESSES) ./tests/bench/peers))

seeds: seeded chaos ## simulate clusters, crash actors and cut the power, with all seeds; check that planted bugs are found
seeded:
	@$(RUNNER) test seeds -tags simbugs $(LOW_PRIORITY) -- $(filter-out %/chaos,$(call among,$(SEEDED)))
chaos:
	@$(RUNNER) test chaos -tags synctests $(LOW_PRIORITY) -- $(call among,./tests/seeded/chaos)

model: ## check the rules for salvaged replicas with spin, and with 1,000 seeds on Raft cores and on clusters
	tests/model/run.sh
	go test -count=1 ./raftactor/group -run '^TestSalvagesLoseOnlyWhatIsReported$$' -salvage-seeds 1000
	go test -count=1 -timeout 1h ./tests/seeded/sim -run '^TestSalvageSeeds$$' -seeds 1000

mirror-seeds: ## simulate two clusters that mirror each other, switch and go back, with 2 x 1,000 seeds
	@$(RUNNER) test mirror-seeds -tags synctests $(LOW_PRIORITY) -run '^Test(MirrorSeeds|Standby)$$' -seeds 1000 -- \
	  $(call among,./tests/seeded/sim ./tests/seeded/restore)

space-seeds: ## simulate unequal disks that fill, fail, and are added and replaced, with 1,000 seeds
	@$(RUNNER) test space-seeds $(LOW_PRIORITY) -run '^TestSpaceSeeds$$' -seeds 1000 -- $(call among,./tests/seeded/sim)

ENCRYPTED := ./storage/bucket ./actors/partition/tier ./cmd/commands/backup ./tests/seeded/restore ./tests/process/tiered
.PHONY: encrypted bench-encryption
encrypted: ## run the tests of buckets, tiered storage, backups and restores with an encrypted bucket
	@keys=$$(mktemp -d); trap 'rm -r "$$keys"' EXIT; go run ./cmd/chronik-server encryption new-key "$$keys/key"; \
	  CHRONIKTEST_AGE_KEY_FILE=$$keys/key $(RUNNER) test encrypted -p 1 -parallel 4 -timeout 40m -- $(call among,$(ENCRYPTED))

bench-encryption: ## measure what encryption adds to a backup and a restore; three minutes
	go test -vet=off -run '^$$' -bench Encryption -benchtime 1x ./tests/seeded/restore $(BENCH)

mistakes: ## check that Chaos finds the four mistakes of the example, and passes the corrected programs in 200 seeds
	@GOGC=400 CHRONIKTEST_SEEDS=1-200 $(RUNNER) test mistakes -tags synctests $(LOW_PRIORITY) -- $(call among,./examples/mistakes)

report: ## print the time of each stage that has run, and the 20 slowest tests
	@$(RUNNER) report $(REPORT)

fuzz: ## run every fuzz target for FUZZTIME (20s each)
	@go list -f '{{.Dir}} {{join .TestGoFiles " "}} {{join .XTestGoFiles " "}}' $(PACKAGES) | \
	while read -r dir files; do \
	  for file in $$files; do \
	    for target in $$(sed -nE 's/^func (Fuzz[A-Za-z0-9_]+)\(.*/\1/p' "$$dir/$$file"); do \
	      echo "# $${dir#$(CURDIR)/} $$target"; \
	      go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1x "$$dir" </dev/null; \
	    done; \
	  done; \
	done

interop: ## install real Kafka clients, run them against a node and compare every record
	@$(RUNNER) stage interop bash tests/interop/run.sh

manual: ## run the recipes of the manual as they stand: clients in four languages, Flink, Spark and Debezium
	@bash tests/interop/manual/run.sh

imports: ## import topics from a real Apache Kafka; needs Java and Maven
	@CHRONIK_IMPORT_MIB=20 $(RUNNER) test imports -timeout 30m -- ./tests/interop/imports

mirrors: ## follow a real Apache Kafka and take over from it, while three clients keep running
	@bash tests/interop/mirrors/run.sh

.PHONY: azure
azure: ## run the tests of buckets, tiered storage and restores on Azurite
	@bash tests/interop/azure/run.sh

.PHONY: ldap
ldap: ## log in through a real OpenLDAP server, with the Java client, kcat, the commands and the console
	@bash tests/interop/ldap/run.sh

restarts: ## restart the nodes of a cluster 30 times, while five kinds of clients start and run
	@bash tests/interop/restarts/run.sh

.PHONY: kerberos
kerberos: ## log in with tickets of a real KDC: the Java client, kcat, the commands and a mirror
	@bash tests/interop/kerberos/run.sh

chaos-programs: ## run correct programs and eight mistakes in Python, Java and Go under the command chaos
	@bash tests/interop/chaos/run.sh

haul: ## run a cluster with all features on for HAULTIME (1h), through joins, drains and wiped disks, and look for leaks
	@$(RUNNER) stage haul bash tests/interop/haul/run.sh -for $(HAULTIME)
short-haul:
	@$(MAKE) haul HAULTIME=10m

avro: ## compare 10,000 compatibility verdicts with Apache Avro's; needs Java and Maven
	@CHRONIK_AVRO_JAVA=1 $(RUNNER) test avro $(LOW_PRIORITY) -- ./tests/interop/avro

frames: ## compare the verdicts on 30,000 compressed batches with those of Kafka's decoders; needs Java and Maven
	@CHRONIK_FRAMES_JAVA=1 $(RUNNER) test frames $(LOW_PRIORITY) -- ./tests/interop/frames

console: ## use the console in Chromium, on a cluster of three
	@$(RUNNER) stage console bash tests/interop/console/run.sh

answers-record: ## ask Apache Kafka what tests/inprocess/answers compares with; needs Java and Maven
	go test -count=1 -timeout 30m ./tests/inprocess/answers -record

bench: ## measure the broker alone and beside a minimal program (the floor); needs only Go
	go run ./tests/bench/peers -scenarios broker -systems chronik,floor -for 2s $(BENCH)

BEFORE  = before=$$(tests/compat/upgrade/build.sh) || exit
LENGTHS := -rounds 3 -long-rounds 1 -fixed-rate-for 4s -sustained 12s -stored-mib 1024

bench-publish: ## measure for the manual and the README, and rewrite their tables; needs root and two hours; continues an interrupted run
	go run ./tests/bench/peers -scenarios published -rounds 3 -fixed-rate-for 4s -max-warm 2m -resume \
	  -json tests/bench/published.json; status=$$?; go test -count=1 ./tests/bench/tables -update && exit $$status

bench-goals: ## measure each scenario with a goal beside Kafka and the last release, and print the goals; needs root
	$(BEFORE); go run ./tests/bench/peers -scenarios goals $(LENGTHS) -before "$$before" $(BENCH)

bench-peers: ## measure beside Apache Kafka and NATS JetStream; needs Java, Maven and 90 minutes
	go run ./tests/bench/peers $(BENCH_PEERS)

bench-cluster: ## measure a fourth node, the loss of a rack and 10,000 partitions with real processes; five minutes
	go test -vet=off -run '^$$' -bench 'AddNode|RackLoss|ManyPartitions' -benchtime 1x ./tests/process/cluster $(BENCH)

bench-console: ## measure the console's pages, its history and an idle node with 10,000 partitions and 1,000 groups; four minutes
	go test -vet=off -run '^$$' -bench Day -benchtime 1x ./actors/console/history/internal/store
	go test -vet=off -run '^$$' -bench LargeNode -benchtime 1x -v ./tests/interop/console/load $(BENCH)

bench-registry: ## measure a schema registry with 100,000 versions, and the cost of schema validation; three minutes
	go test -vet=off -run '^$$' -bench LargeRegistry -benchtime 5x ./tests/process/cluster $(BENCH)
	go test -vet=off -run '^$$' -bench SchemaValidation -benchtime 100x ./tests/inprocess/rights $(BENCH)

bench-mirror: ## measure how a standby catches up, its lag, and 10,000 idle mirrored partitions; four minutes
	go test -vet=off -run '^$$' -bench . -benchtime 1x -timeout 30m ./tests/bench/mirror $(BENCH)

bench-tenants: ## measure the throughput of a tenant while its neighbour floods, with limits and without; two minutes
	go test -vet=off -run '^$$' -bench . -benchtime 1x ./tests/bench/tenants $(BENCH)

bench-embedded: ## measure the client actors beside franz-go and an embedded NATS JetStream; five minutes
	go -C tests/bench/embedded run . $(BENCH)

bench-short: ## one node beside the floor in a minute; fails when a ratio is grossly worse than it was
	@$(RUNNER) stage bench-short go run ./tests/bench/peers -short

measure: bench-short ## print a few figures in real time: bench-short, a failover, an idle cluster, a latency under attack
	@$(RUNNER) stage measure bash -ec 'tests/cluster/measure.sh --quick; \
	  go test -vet=off -run "^$$" -bench Guessers/TLS -benchtime 2x ./tests/process/hostile'

sim: ## simulate clusters, repairs and applications for SIMTIME (1m) each, with new seeds, and check that planted bugs are found
	CHRONIK_SIM_TIME=$(SIMTIME) go test -timeout 0 -count=1 -v -run '^Test(Seeds|ReconcilerSeeds|RegistrySeeds|PolicySeeds|HealthSeeds|DiskSeeds|SpaceSeeds|EventSeeds|MirrorSeeds|Applications)$$' ./tests/seeded/sim $(SIM)
	go test -timeout 0 -count=1 -v -tags simbugs -run '^TestPlanted' ./tests/seeded/sim ./tests/seeded/powerloss | grep -v -- '--- PASS: .*/.*/\|=== RUN'

sim-hours: ## simulate 10 hours of steady load, then SIMHOURS (1000) virtual hours of faults and repairs, with new seeds
	CHRONIK_SIM_TIME=24h go test -timeout 0 -count=1 -v -run '^Test(SteadyLoadMovesNothing|LongRuns)$$' ./tests/seeded/sim \
	  -steady 10h -hours $(SIMHOURS) $(SIM)

overload: ## flood, slow down and pause all nodes of a real cluster, for 15 minutes; none may exit or count as unhealthy
	CHRONIK_CLUSTER=full go test -vet=off -timeout 40m -count=1 -v -run TestNoHarm ./tests/process/cluster

capacity: ## ask a node of 512 MiB for ten times its capacity of each resource, in about ten minutes
	go test -vet=off -timeout 60m -count=1 -v -run TenTimes ./tests/process/hostile/smallnode -full-capacity

soak: ## ten thousand crashes of actors, then crash, transaction and hostile-client runs for SOAKTIME (30m)
	CHRONIK_CHAOS_CRASHES=10000 go test -timeout 0 -count=1 -tags synctests -v ./tests/seeded/chaos
	CHRONIK_SOAK=$(SOAKTIME) go test -timeout 0 -count=1 -parallel 6 -v ./tests/process/crash ./tests/process/txn ./tests/process/hostile
	CHRONIK_SOAK=$(SOAKTIME) ONLY=exactly-once bash tests/interop/run.sh

dist: ## build archives, packages, images and the Helm chart, with checksums, in dist/
	go run -C packaging/dist .

packages: ## install and run what `make dist` builds, in a copy of this machine; needs Linux and root
	@$(RUNNER) stage packages bash -ec 'packaging/check.sh; packaging/monitoring/check.sh'

include .ci/sample.mk

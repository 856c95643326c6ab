# Everything that a contributor types. `make help-all` lists it.
SHELL := /bin/bash
.DEFAULT_GOAL := help

# Targets are relative, because make cannot handle a space in their names.
CACHE   := .cache
TOOLS   := $(CURDIR)/$(CACHE)/bin
VENV    := $(CACHE)/clients/python
NODE    := $(CACHE)/clients/node
PYTHON  := kaas-broker/tests/clients/python
SCRIPTS := kaas-broker/tests/clients/node
JAVA    := $(CACHE)/clients/java
WATCH   := $(CACHE)/clients/collector
SOURCES := kaas-broker/tests/java
KAFKAS  := $(CACHE)/kafka-tools
KAFKA   := $(KAFKAS)/3.7.2
APACHE  := $(CACHE)/apache
ADAPTER := kaas-broker/tests/apache
RELEASE := $(CACHE)/bin/release
ROOT    := '$(CURDIR)'
TIMED   := scripts/timed.sh

# The modules that `make test`, `make lint` and `make fuzz` check, for example MODULES=kaas-storage; all unless set.
MODULES ?=
# The targets that `make module` runs.
CHECKS ?= check-modules lint-modules suite-unit suite-race fuzz
# The suite that `make test` runs; `make help-all` lists them.
SUITE ?= unit
# Which of its tests run: quick, change, nightly or soak. See CONTRIBUTING.md.
TIER ?=
# The branch or commit that `make precommit`, and the race suite of a change, compare with; origin/main unless set.
BASE ?=
# Arguments for the program that `make run` starts, for example ARGS='--data-dir /var/lib/kaas'.
ARGS ?=
# The directory and the first port of the brokers that `make cluster` starts.
DIR  ?= cluster
PORT ?= 9092
# The name of the image that `make image` builds, the chart's unless set, and the local cluster that gets it: kind or minikube.
# A name without a tag gets one for this build.
IMAGE ?=
LOAD ?=
# How long each fuzz target runs in `make fuzz`.
FUZZTIME ?= 200000x
# How many random schedules, and how many of each short program, `make soak` tries.
SEEDS ?= 50000
# How long `make soak` kills, freezes and restarts the brokers of a cluster.
CLUSTER_TIME ?= 1h
# How many seeds of whole clusters the simulation suite plays in each of its two tests, or for how long.
SIMULATION ?= 90s
# The same for `make soak`.
SIMULATED ?= 50000
# How many scripts the operations suite draws, or for how long.
OPERATIONS ?= 10
# How many seeds of share groups, and how many of mirrors, `make soak` simulates, or for how long.
FEATURE_SEEDS ?= 1000
# Flags of the benchmark in `make bench`, for example BENCH='-quick'.
BENCH ?=
# Further arguments of go test in the clients suite, for example CLIENTS='-run TestKcat -v'.
CLIENTS ?=
# Which tests the apache suite runs: classes, methods, sample or failed; all unless set.
TESTS ?=
# How many of them run at a time. They mostly wait, so there are more than cores.
WORKERS ?= $(if $(value TESTS),4,6)
# Which of Apache's shell tools `make kafka-tools` runs, for example TOOL=kafka-topics; all unless set.
TOOL ?=
# HOST:PORT of an existing cluster for those tools, and a file with its client properties for TLS and SASL.
BOOTSTRAP ?=
COMMAND_CONFIG ?=
# One version of those tools; all of KAFKA_VERSIONS unless set.
KAFKA_VERSION ?=
KAFKA_VERSIONS := 3.7.2 4.3.1 4.4.0
TOOL_VERSIONS  := $(or $(KAFKA_VERSION),$(KAFKA_VERSIONS))
# The file systems of the file-systems suite. One that cannot be installed is skipped; JuiceFS needs juicefs on the PATH.
FILE_SYSTEMS ?= gluster juicefs moosefs ceph seaweedfs passthrough
# The jobs of `make nightly`; all unless set. A name repeats its job, and a pattern such as 'nfs-*' only selects.
JOB ?=
# It starts no job that is expected to end after this time, for example WITHIN=90m. WITHIN=0 only prints the table.
WITHIN ?=
# The folder of its results and logs; nightly in the clone's .git unless set.
RESULTS ?=

export FUZZTIME TOOLS MODULES TIER BASE
# Maven runs for seconds, so the JVM's optimizing compiler only costs time.
export MAVEN_OPTS ?= -XX:TieredStopAtLevel=1 -XX:+UseSerialGC

# Not empty in the tiers that run a suite whole, instead of a sample.
WHOLE = $(filter nightly soak,$(TIER))

# All targets compile with one set of flags and in the workspace, so Go compiles each package once.
# The linters include vet. With -trimpath, clones in other directories share the build cache.
OWN_GOFLAGS := -trimpath -vet=off -gcflags=all=-dwarf=false
export GOFLAGS := $(OWN_GOFLAGS) $(filter-out $(OWN_GOFLAGS),$(shell go env GOFLAGS 2>/dev/null))
export CGO_ENABLED := 0
# The compiler is faster with a larger heap.
GO := GOGC=400 GOWORK=auto go
PROGRAMS := ./kaas-broker/cmd/kaas ./kaas-storage/cmd/kaas-log

##@ Every day

.PHONY: precommit
precommit: check-tier tools ## Prepares a change: generates, formats, lints and tests the packages that it affects
	@scripts/precommit.sh

.PHONY: test
test: check-tier suite-$(SUITE) ## Runs the quick unit tests; TIER=change adds slower ones, SUITE=NAME runs another suite

.PHONY: build
build: ## Builds bin/kaas and bin/kaas-log
	@scripts/go-version.sh
	$(GO) build -ldflags=-w -o bin/ $(PROGRAMS)

.PHONY: install
install: ## Installs kaas and kaas-log into GOBIN, by default ~/go/bin
	@scripts/go-version.sh
	$(GO) install -ldflags=-w $(PROGRAMS)

.PHONY: run
run: build ## Starts kaas on 127.0.0.1:9092, in memory; ARGS adds flags
	@echo $$$$ >bin/kaas.pid && exec bin/kaas $(ARGS)

.PHONY: generate
generate: ## Runs every generator: Go code, CRDs, chart keys, reference pages and tables
	$(MAKE) generate-protos generate-crds generate-chart generate-testtier generate-tables reference

.PHONY: lint
lint: lint-modules $(if $(MODULES),,lint-support) ## Checks formatting and runs the linters

##@ Run and build

.PHONY: cluster
cluster: build ## Starts three brokers on the directory DIR, on the ports PORT, PORT+100 and PORT+200
	@DIR='$(DIR)' PORT='$(PORT)' exec scripts/cluster.sh $(ARGS)

.PHONY: image
image: ## Builds the container image; LOAD=kind or LOAD=minikube loads it into that cluster
	@scripts/go-version.sh
	@IMAGE='$(IMAGE)' LOAD='$(LOAD)' scripts/image.sh

.PHONY: docs
docs: ## Builds the manual into .cache/site
	$(TIMED) "site of the book" scripts/build-docs.sh

.PHONY: format
format: tools ## Formats all Go files
	$(CACHE)/bin/gofumpt -w $(shell scripts/modules.sh all) rigs tools/docs tools/inventory tools/jobs tools/release

.PHONY: clean
clean: ## Removes what was built and installed here
	rm -rf bin $(CACHE)

LIST_TARGETS = awk -F ':.*\#\# ' '/^\#\#@/ {printf "%s%s\n", gap, substr($$0, 5); gap = "\n"} /^[a-z0-9-]+:.*\#\# / {sub(/^suite-/, "", $$1); printf "  %-20s %s\n", $$1, $$2}' Makefile

.PHONY: help
help: ## Lists the targets for every day
	@$(LIST_TARGETS) | sed -n '1,/^$$/p'
	@echo 'make help-all lists all targets and test suites.'

.PHONY: help-all
help-all: ## Lists all targets and test suites
	@$(LIST_TARGETS)

##@ Suites of `make test SUITE=NAME`

SUITES := $(shell sed -n 's/^suite-\([a-z0-9-]*\):.* \#\# .*/\1/p' Makefile)
.PHONY: $(SUITES:%=suite-%)

suite-unit: dependencies ## The unit tests; MODULES=kaas-storage selects
	scripts/each-module.sh $(if $(filter-out quick,$(TIER))$(MODULES),units,core) test
	$(if $(filter kaas-broker,$(or $(filter off,$(GOWORK)),$(MODULES),kaas-broker)),$(GO) test -run 'NothingIsLeftOut|Shrink' ./kaas-broker/tests/operations)
	$(if $(filter-out quick,$(TIER))$(MODULES),,@echo "TIER=change also tests whole brokers, the command line, and these modules:" $$(scripts/modules.sh large))

suite-race: dependencies ## The unit tests with the race detector, which needs a C compiler
	@scripts/dependencies.sh gcc=build-essential
	scripts/each-module.sh $(if $(filter-out quick,$(TIER)),units,portable) race

suite-portable: ## The storage backend of macOS, also on Linux; TIER=nightly adds the tutorial
	TIER=$(if $(WHOLE),nightly,change) $(GO) test -tags kaas_portable -run 'Portable|^TestOS|OnDisk|Processes|ClaimRemoved|TestLock' \
		./kaas-storage/vfs ./kaas-storage/internal/enginetest
	$(if $(WHOLE),$(GO) build -tags kaas_portable -o bin/portable/ ./kaas-broker/cmd/kaas)
	$(if $(WHOLE),KAAS_BIN=$(ROOT)/bin/portable/kaas $(GO) test -count 1 -run TestTutorialPage ./kaas-broker/tests/readme)

# These tests often wait for timeouts, so more packages run than there are cores. upgrade waits
# longest, and starts first. With empty caches it also compiles the last release.
suite-clients: client-suites build ## Real Kafka clients against bin/kaas
	cd kaas-broker/tests && KAAS_BIN=$${KAAS_BIN:-$(ROOT)/bin/kaas} KAAS_REQUIRE_CLIENTS=1 GOWORK=auto ../../$(TIMED) clients \
		go test -count 1 -p $$(($$(getconf _NPROCESSORS_ONLN) + $(if $(WHOLE),1,2))) -timeout $(if $(WHOLE),4h,1h) $(CLIENTS) ./upgrade ./...

suite-apache: $(APACHE)/tests.txt build ## Apache Kafka's integration tests against bin/kaas; TESTS=sample or TESTS=CLASS selects
	@scripts/dependencies.sh ip=iproute2 unshare=util-linux mount=mount hostname=hostname
	@$(TIMED) "Apache Kafka's tests" java @$(ADAPTER)/jvm.options -cp '$(APACHE)/classes:$(APACHE)/libraries/*' rs.kaas.apache.runner.Suite \
		$(ADAPTER) $(ROOT)/$(APACHE) $(ROOT)/bin/kaas $(WORKERS) '$(value TESTS)'

suite-simulation: dependencies ## Simulates clusters with injected faults for 3 minutes; KAAS_SEED=17 repeats one seed
	cd kaas-broker/tests && TIER=nightly KAAS_SEEDS=$(SIMULATION) GOWORK=auto ../../$(TIMED) "simulated clusters" \
		go test -count 1 -p 1 -timeout 24h -run 'TestCluster$$|TestExactlyOnceOverBrokers$$' -v ./simulation ./exactlyonce

suite-operations: dependencies ## Mixes all features in seeded scripts; OPERATIONS=20m plays more, and KAAS_FIRST_SEED others
	cd kaas-broker/tests && TIER=nightly KAAS_SEEDS=$(OPERATIONS) GOWORK=auto ../../$(TIMED) "scripts of operations" \
		go test -count 1 -timeout 24h -run 'TestOperations$$' ./operations

suite-file-systems: dependencies ## Kills and freezes brokers on each of FILE_SYSTEMS, as root; 2 to 5 minutes each
	@scripts/dependencies.sh ip=iproute2 fusermount3=fuse3 restic=restic
	cd kaas-broker/tests && KAAS_FILE_SYSTEMS='$(FILE_SYSTEMS)' GOWORK=auto ../../$(TIMED) "shared file systems" \
		go test -count 1 -timeout 2h -skip OnNFS -v $(CLIENTS) ./filesystems

# Go does not notice that a chart outside of the tests' module has changed: -count 1 runs them all the same.
suite-chart: ## Renders the Helm chart with valid and invalid values, and tests its alerts; needs Helm 3 or 4
	@scripts/promtool.sh $(CACHE)/bin
	cd kaas-k8s/tests && TIER=nightly PATH="$(TOOLS):$$PATH" GOWORK=auto ../../$(TIMED) "Helm chart" go test -count 1 ./chart

suite-kubernetes: $(KAFKA)/.complete $(if $(WHOLE),$(JAVA)/.complete) ## Installs the chart on Kubernetes and injects failures; KUBECONFIG selects your own cluster
	@KAFKA_HOME=$(ROOT)/$(KAFKA) scripts/test-kubernetes.sh

suite-image: ## Builds the Dockerfile and runs its programs; needs Docker
	$(TIMED) Dockerfile scripts/test-image.sh

suite-stress: dependencies ## Repeats the unit tests, also of whole brokers, beside busy loops, with GOMAXPROCS of 1, 2 and 8; RUNS=20
	@scripts/stress.sh

# Without the tests on a real disk, no delay can fail this. `make soak` runs those at length.
suite-schedules: dependencies ## Every schedule, power cut and failure of the log engine and the coordinator
	cd kaas-storage && TIER=nightly GOWORK=auto ../$(TIMED) "schedules of the log engine" \
		go test -count 1 -timeout 80m -skip 'TwoProcesses|Conforms|Descriptors' ./internal/enginetest ./internal/interleaving/...
	cd kaas-coordinator && TIER=nightly GOWORK=auto ../$(TIMED) "schedules of the coordinator" \
		go test -count 1 -run 'CrashAtEveryCall|UnderChaos' .

# With -short, the tests of the soak tier keep their usual number of rounds.
suite-clients-long: client-suites build ## The long tests of mirrors, tiered storage, Streams, Connect and groups
	cd kaas-broker/tests && TIER=soak KAAS_REQUIRE_CLIENTS=1 GOWORK=auto ../../$(TIMED) "long runs of clients" \
		go test -count 1 -short -timeout 90m -p 1 -parallel 4 -v $(CLIENTS) ./clients ./cluster ./commandline ./mirror ./tiering

suite-hostile: build ## Sends malformed and excessive requests to bin/kaas; 15 minutes
	cd kaas-broker/tests && TIER=soak GOWORK=auto ../../$(TIMED) hostile go test -count 1 -timeout 60m $(CLIENTS) ./hostile

suite-%:
	@echo 'SUITE is "$*": want one of $(SUITES)' >&2; exit 2

##@ Other tests

.PHONY: nightly
nightly: dependencies ## Runs the nightly jobs that have no result for this code, and prints the table; JOB and WITHIN select
	@GOWORK=off go build -C tools/jobs -o '$(TOOLS)/' .
	@set -f; exec $(CACHE)/bin/jobs $(if $(WITHIN),-within '$(WITHIN)') -results '$(RESULTS)' $(JOB)

.PHONY: module
module: check-tier ## Runs the CI job of MODULES=kaas-storage: builds, lints and tests it without the workspace
	@[[ -n '$(MODULES)' ]] || { echo 'set MODULES to one or more of:' $$(scripts/modules.sh all) >&2; exit 2; }
	GOWORK=off $(MAKE) --keep-going $(CHECKS)

.PHONY: kafka-tools
kafka-tools: check-tier kafka-jars build ## Runs Kafka's shell tools against bin/kaas or BOOTSTRAP=HOST:PORT; TOOL and KAFKA_VERSION select one
	@status=0; for version in $(TOOL_VERSIONS); do \
		KAFKA_HOME=$(ROOT)/$(KAFKAS)/$$version $(TIMED) "shell tools of Kafka $$version" scripts/kafka-tools.sh $(TOOL) || status=$$?; \
		((status < 2)) || break; \
	done; exit $$status

.PHONY: fuzz
fuzz: check-tier ## Runs every fuzz target for FUZZTIME
	scripts/each-module.sh libraries fuzz

.PHONY: nfs
nfs: dependencies ## Crashes, freezes and disconnects brokers and their NFS server, in virtual machines; more than an hour
	@scripts/nfs.sh

.PHONY: soak
soak: client-suites build bin/kaas-race ## Repeats the failure tests many times; takes a night
	cd kaas-storage && TIER=soak KAAS_SEEDS=$(SEEDS) KAAS_RUNS=$(SEEDS) GOWORK=auto ../$(TIMED) "owners interleaved" \
		go test -count 1 -timeout 90m ./internal/enginetest ./internal/interleaving ./internal/interleaving/journaled
	cd kaas-broker/tests && KAAS_BIN=$(ROOT)/bin/kaas-race TIER=soak KAAS_REQUIRE_CLIENTS=1 GOWORK=auto ../../$(TIMED) "kills and frozen brokers" \
		go test -count 1 -p 1 -timeout 90m -run 'Outlive|Frozen|Churn|ExactlyOnce' -v ./clients ./exactlyonce
	cd kaas-broker/tests && TIER=nightly KAAS_SEED=$${KAAS_SEED:-$$RANDOM} KAAS_CLUSTER_TIME=$(CLUSTER_TIME) KAAS_REQUIRE_CLIENTS=1 GOWORK=auto ../../$(TIMED) "cluster whose brokers are killed" \
		go test -count 1 -timeout 0 -skip ConsumerProtocol -v ./cluster
	cd kaas-broker/tests && TIER=soak KAAS_REQUIRE_CLIENTS=1 GOWORK=auto ../../$(TIMED) "consumer protocol through failures" \
		go test -count 1 -timeout 90m -run ConsumerProtocol -v ./cluster
	cd kaas-broker/tests && TIER=soak GOWORK=auto ../../$(TIMED) "mirror through failures" \
		go test -count 1 -timeout 30m -run Outlives -v ./mirror
	cd kaas-broker/tests && TIER=soak KAAS_CLUSTER_TIME=$(CLUSTER_TIME) GOWORK=auto ../../$(TIMED) "tiered storage, also with a mirror and share groups" \
		go test -count 1 -timeout 0 -parallel 8 -v ./tiering
	cd kaas-broker/tests && TIER=soak KAAS_CLUSTER_TIME=$(CLUSTER_TIME) GOWORK=auto ../../$(TIMED) endurance \
		go test -count 1 -timeout 0 -v ./endurance
	$(MAKE) suite-hostile
	cd kaas-broker/tests && TIER=nightly KAAS_SEEDS=$(FEATURE_SEEDS) GOWORK=auto ../../$(TIMED) "simulated share groups, mirrors and snapshots" \
		go test -count 1 -timeout 24h -run '^Test(ShareGroup|Mirror|Snapshots)$$' -v ./simulation
	$(MAKE) suite-simulation SIMULATION=$(SIMULATED)

.PHONY: bin/kaas-race
bin/kaas-race:
	@scripts/dependencies.sh gcc=build-essential
	CGO_ENABLED=1 $(GO) build -race -o $@ ./kaas-broker/cmd/kaas

##@ Benchmarks

.PHONY: bench
bench: build ## Compares kaas with Apache Kafka and writes .cache/bench; about 50 minutes, then bench-filer
	@scripts/dependencies.sh java=default-jre-headless mvn=maven
	cd kaas-broker/tests && GOWORK=auto go build -o ../../bin/bench ./bench
	cd rigs/filer && GOWORK=off go build -o ../../bin/filer .
	bin/bench $(BENCH)
	$(if $(filter-out -quick,$(BENCH)),,for feature in -mirror -tiering -share -backlog; do bin/bench $$feature $(BENCH) || exit; done)
	$(if $(filter-out -quick,$(BENCH)),,$(MAKE) bench-filer)

.PHONY: bench-filer
bench-filer: build ## Measures latency and file calls on a simulated file server, as root; about 20 minutes
	@scripts/dependencies.sh java=default-jre-headless mvn=maven
	cd rigs/filer && GOWORK=off go build -o ../../bin/filer .
	cd kaas-broker/tests && GOWORK=auto go build -o ../../bin/bench ./bench
	bin/bench -filer $(BENCH)

.PHONY: bench-gluster
bench-gluster: build ## Runs the short workloads of bench on GlusterFS, as root
	@scripts/dependencies.sh java=default-jre-headless mvn=maven
	cd kaas-broker/tests && GOWORK=auto go build -o ../../bin/bench ./bench
	scripts/bench-gluster.sh $(BENCH)

.PHONY: bench-log
bench-log: ## Compares kaas-storage with raft-wal and tidwall/wal, and prints its README's table; 90 seconds
	@$(GO) build -C rigs/logbench -o ../../bin/logbench .
	@GOGC=100 bin/logbench -dir bin $(BENCH)

.PHONY: bench-cluster
bench-cluster: build client-suites ## Measures restarts, failover and throughput of three brokers of kaas and of Apache Kafka
	cd kaas-broker/tests && GOWORK=auto go build -o ../../bin/bench ./bench
	bin/bench -cluster $(BENCH)

##@ Single checks

.PHONY: lint-modules
lint-modules: tools ## The part of lint for the Go modules of the product
	scripts/each-module.sh all format lint

.PHONY: lint-support
lint-support: tools ## The part of lint for tools, rigs, scripts and the status page
	cd tools/release && ../../scripts/module.sh format lint
	cd tools/inventory && ../../scripts/module.sh format lint
	cd tools/jobs && ../../scripts/module.sh format lint
	cd tools/docs && ../../scripts/module.sh format lint
	scripts/lint-rigs.sh
	scripts/lint-scripts.sh
	scripts/lint-web.sh

.PHONY: check-modules
check-modules: ## Builds and tidies each module without the workspace; TIER=change builds only MODULES
	scripts/each-module.sh all $(if $(and $(filter change%,$(TIER)),$(if $(MODULES),,all)),,build) tidy

.PHONY: check-release
check-release: ## Tests the release tool, without compiling a release
	cd tools/release && GOWORK=off go test -count 1 -short ./...

.PHONY: check-embedding
check-embedding: ## Checks that brokertest and the plain kaas do not depend on Kubernetes
	$(TIMED) "dependencies of brokertest and kaas" scripts/check-embedding.sh

.PHONY: check-generated
check-generated: ## Checks that no generated file is stale
	$(TIMED) "generated Go files" scripts/generate-protos.sh check
	$(TIMED) "generated resource definitions" scripts/generate-crds.sh check
	scripts/generate-testtier.sh check
	$(TIMED) "generated reference" scripts/generate-reference.sh check

.PHONY: check-tier
check-tier:
	@[[ '$(TIER)' =~ ^(quick|change|nightly|soak)?$$ ]] || \
		{ echo 'TIER is "$(TIER)": want quick, change, nightly or soak' >&2; exit 2; }

.PHONY: check-docs
check-docs: ## Checks links, cited paths and commands of the manual, and the names in each DESIGN.md
	$(TIMED) documentation scripts/check-docs.sh

.PHONY: check-workflows
check-workflows: tools ## Checks the GitHub workflows, and that the nightly jobs run each test once
	cd tools/jobs && GOWORK=off go test -count 1 .
	$(TIMED) "workflows run each stage" scripts/check-workflows.sh
	$(TIMED) actionlint $(CACHE)/bin/actionlint

.PHONY: cross
cross: check-tier ## Compiles the libraries and their tests for macOS and Windows
	scripts/each-module.sh portable cross

.PHONY: vulnerabilities
vulnerabilities: tools ## Looks for known vulnerabilities, when their database can be reached
	$(TIMED) govulncheck scripts/vulnerabilities.sh

##@ Single generators

.PHONY: generate-protos
generate-protos: ## Writes Go code for the .proto files; needs protoc
	scripts/generate-protos.sh

.PHONY: generate-crds
generate-crds: ## Writes the CRDs and deep copies for the types in kaas-k8s/api
	scripts/generate-crds.sh

.PHONY: generate-chart
generate-chart: ## Writes the Helm chart's list of broker settings
	cd kaas-broker && GOWORK=auto go test ./config -run TestChartKnowsEveryKey -update-chart

.PHONY: generate-testtier
generate-testtier: ## Copies the package testtier into the modules with slow tests
	scripts/generate-testtier.sh

.PHONY: generate-tables
generate-tables: ## Writes the benchmark tables of the README and of docs/performance.md, and the checklist
	cd kaas-broker && KAAS_RECORD=1 GOWORK=auto go test -count 1 -run TestChecklistPage ./internal/cli/doctor
	cd kaas-broker/tests && KAAS_RECORD=1 GOWORK=auto go test -count 1 -run TestPerformancePage ./bench

.PHONY: reference
reference: ## Writes the generated pages of docs/reference
	scripts/generate-reference.sh

.PHONY: oracle
oracle: $(JAVA)/.complete ## Records Apache Kafka's responses, which the tests compare with those of kaas
	@scripts/dependencies.sh go=golang java=default-jre-headless mvn=maven
	cd kaas-broker/tests && KAAS_TEST_BROKER=apache GOWORK=auto go test -count 1 -run TestRecord -v ./transcripts
	cd kaas-broker/tests && KAAS_TEST_BROKER=apache KAAS_RECORD=1 GOWORK=auto go test -count 1 -run 'TestConsumerGroupsTool|TestTransactionsTool|TestConfigsTool' -v ./clients
	cd kaas-broker && KAAS_TEST_BROKER=apache GOWORK=auto go test -count 1 -run TestRecordingsAreKafkas ./internal/settings/topicconfig

.PHONY: golden
golden: ## Writes the golden messages of kaas-codec with Apache Kafka's classes
	@scripts/dependencies.sh javac=default-jdk-headless mvn=maven
	INTO=$(ROOT)/$(CACHE)/golden kaas-codec/testdata/gen/generate.sh

##@ Release

.PHONY: pin
pin: $(RELEASE) ## Makes each go.mod require its siblings at HEAD, and commits that
	$(RELEASE) pin

.PHONY: check-pins
check-pins: $(RELEASE) ## Fails if go install would build older code than that of HEAD
	$(RELEASE) check-pins

.PHONY: release
release: $(RELEASE) ## Makes the modules require each other by tag, fills dist/ and creates the tags; pushes nothing
	$(RELEASE) release

.PHONY: fixtures
fixtures: ## Records a data directory for each release that has none
	cd kaas-broker/tests && KAAS_RECORD=1 GOWORK=auto go test -count 1 -timeout 30m -run TestRecord -v ./upgrade

$(RELEASE): $(wildcard tools/release/*)
	@scripts/go-version.sh
	cd tools/release && GOWORK=off go build -o $(ROOT)/$@ .

##@ Install test dependencies

.PHONY: tools
tools: ## Builds the pinned tools into .cache/bin
	cd tools/lint && GOWORK=off ../../$(TIMED) tools go build -o '$(TOOLS)/' tool
	cd tools/actionlint && GOWORK=off go build -o '$(TOOLS)/' tool

.PHONY: dependencies
dependencies: ## Installs what the unit tests need, or names it
	@scripts/dependencies.sh go=golang git=git
	@scripts/go-version.sh

.PHONY: client-suites
client-suites: python-clients $(NODE)/.complete $(JAVA)/.complete $(WATCH) $(if $(WHOLE),canary-clients) ## Installs the clients that the clients suite runs
	@scripts/dependencies.sh go=golang git=git kcat=kcat restic=restic curl=curl jq=jq ss=iproute2 setpriv=util-linux chromium=chromium java=default-jre-headless mvn=maven
	$(if $(WHOLE),@scripts/dependencies.sh qemu-aarch64=qemu-user && scripts/promtool.sh $(CACHE)/bin prometheus)

.PHONY: canary-clients
canary-clients: python-clients ## Installs the further clients of the failover benchmarks
	@scripts/venv.sh .cache/clients/canary-python <kaas-broker/tests/internal/canary/testdata/requirements.txt
	mkdir -p .cache/clients/canary-node && cp kaas-broker/tests/internal/canary/testdata/package.json .cache/clients/canary-node/
	cd .cache/clients/canary-node && npm install --silent --no-audit --no-fund --no-package-lock

.PHONY: kubernetes-rig
kubernetes-rig: ## Installs the programs that the kubernetes suite runs
	@scripts/test-kubernetes.sh build

.PHONY: kafka-jars
kafka-jars: $(TOOL_VERSIONS:%=$(KAFKAS)/%/.complete) ## Installs the tools that `make kafka-tools` runs

# kafka-python is there twice: the old one as a client, the new one for its program.
.PHONY: python-clients
python-clients: ## The part of client-suites for Python
	@scripts/venv.sh $(VENV) <$(PYTHON)/requirements.txt
	@scripts/venv.sh $(VENV)-admin <$(PYTHON)/admin.txt

$(NODE)/.complete: $(SCRIPTS)/package.json
	@scripts/dependencies.sh node=nodejs npm=npm
	rm -rf $(NODE) && mkdir -p $(NODE) && cp $< $(NODE)/
	cd $(NODE) && npm install --silent --no-audit --no-fund --no-package-lock
	touch $@

$(JAVA)/.complete: $(SOURCES)/pom.xml $(wildcard $(SOURCES)/src/main/java/rs/kaas/tests/*.java)
	@scripts/dependencies.sh javac=default-jdk-headless mvn=maven
	mvn -q -B -f $< -Dinto=$(ROOT)/$(JAVA) compile dependency:copy-dependencies
	touch $@

$(APACHE)/libraries/.complete: $(ADAPTER)/pom.xml $(ADAPTER)/pom-4.4.xml
	@scripts/dependencies.sh javac=default-jdk-headless mvn=maven
	rm -rf $(@D)
	mvn -q -B -f $< -Dinto=$(ROOT)/$(APACHE) dependency:copy-dependencies
	touch $@

$(APACHE)/tests.txt: $(APACHE)/libraries/.complete $(ADAPTER)/build.sh $(shell find $(ADAPTER)/src $(ADAPTER)/resources -type f)
	$(ADAPTER)/build.sh $(APACHE)

$(WATCH): $(wildcard tools/collector/*)
	@scripts/dependencies.sh go=golang
	cd tools/collector && GOWORK=off go build -o $(ROOT)/$@ .
	touch $@

$(KAFKAS)/%/.complete:
	@echo 'KAFKA_VERSION must be one of $(KAFKA_VERSIONS)' >&2; exit 2

$(KAFKA_VERSIONS:%=$(KAFKAS)/%/.complete): $(KAFKAS)/%/.complete: scripts/kafka-tools/pom.xml
	@scripts/dependencies.sh java=default-jre-headless mvn=maven curl=curl
	rm -rf '$(@D)'
	mvn -q -B -f $< -P kafka-$(firstword $(subst ., ,$*)) -Dkafka.version=$* -Dinto=$(ROOT)/$(@D) dependency:copy-dependencies
	touch $@

# Thin front for meson.  `make help` lists the targets; docs/internals/testing.md explains them.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := build
.NOTPARALLEL:
# For tests.lib.
export PYTHONPATH := $(CURDIR)
export PYTHONDONTWRITEBYTECODE := 1

BUILD ?= build
PREFIX ?= /usr/local
DESTDIR ?=
JOBS ?= $(shell nproc)
# Many tests wait for blocks, so a few more run at once than there are cores.
TEST_JOBS ?= $(shell expr $(JOBS) + 2)
# A test's timeout is for a core of its own, and only there to end a hang.
RUN_TESTS := python3 tools/run_tests.py --build $(BUILD) --jobs $(TEST_JOBS) --timeout-multiplier 4
# In CI a warning is an error; elsewhere a newer compiler's new warning must not stop a user.
WERROR ?= $(if $(CI),true,false)
VECTORS ?= ../shared/vectors
SEED ?= 1
SCENARIOS ?= all
# The GPU of `make gpu`.
DEVICE ?= 0
# Of `make gpu` and `make gpu-emulated`: fast, plain, kernels, block, blocks, final, figures, sanitizer.
PARTS ?=
# Executions per fuzz target.
FUZZ_RUNS ?= 100000
# Changed proofs per parameter set.
MUTANTS ?= 10000
# How long `make tsan` goes on killing nodes, once they are up.
TSAN_SECONDS ?= 60
# What `make jitter` runs, and how often.
SUITES ?= shell
ROUNDS ?= 5
# A built tandem of release 0.1 for `make upgrade`; without one it is built from this repository's history.
OLD ?=
# Options of the script behind `make upgrade`, `make large` and `make throughput`, such as --no-proof.
ARGS ?=
# What `make test` leaves to `make test-long`.
LONG_SUITES := long once shell e2e
# The guest image that programs prove with: released, compiled (from the sources), or a file.
GUEST ?= released
# The same for chains of release 0.2: released, or a file.
GUEST_0_2 ?= released
# GPU code to compile: all, or least, which leaves out the plain kernels and the newest cards.
GPU_CODE ?= $(if $(CI),least,all)
MESON_OPTIONS := -Dbuildtype=release -Dwerror=$(WERROR) -Dvectors=$(VECTORS) -Dguest=$(GUEST) \
	-Dguest_0_2=$(GUEST_0_2) -Dgpu_code=$(GPU_CODE)

# No target is a file.
.PHONY: $(shell sed -nE 's/^([a-z0-9-]+):.*/\1/p' Makefile)

##@ Run and install

testnet: programs ## a local network with four validators, an L1 and a prover, until Ctrl-C
	@tools/npm.sh "L1 of the network" . | sed '/ passed, /d' || true
	@tools/portal.sh $(BUILD) | sed '/ passed, /d' || true
	@$(BUILD)/tandem testnet up -n 4 $(ARGS)

test: test-build ## the tests for every change
	@$(RUN_TESTS) $(addprefix --no-suite ,$(LONG_SUITES))

build: ## release build into build/ (the default target)
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS)
	@ninja -C $(BUILD) -j $(JOBS)
	@tools/predeploys.py $(BUILD)

docs: deps-run ## the manual as a site, in build/manual/html
	@tools/deps.sh docs
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS)
	@ninja -C $(BUILD) -j $(JOBS) tandem
	@python3 packaging/reference.py $(BUILD)/tandem $(BUILD)/manual/reference
	@MANUAL_GENERATED=$(BUILD)/manual mkdocs build --site-dir $(abspath $(BUILD))/manual/html

portal: ## the page for wallets, which a node serves from build/portal.html; needs npm
	@tools/portal.sh $(BUILD)

package: portal ## @tandem/viem as a tarball in build/
	@rm -rf sdk/viem/dist $(BUILD)/tandem-viem-*.tgz
	@cd sdk/viem && npm pack --loglevel=error --ignore-scripts=false --pack-destination "$(abspath $(BUILD))"

install: payload ## programs, contracts, units and manual into PREFIX (/usr/local), below DESTDIR
	@python3 packaging/install.py install --build $(BUILD) --prefix "$(PREFIX)" --destdir "$(DESTDIR)"

uninstall: ## remove them from PREFIX again; home folders stay
	@python3 packaging/install.py uninstall --prefix "$(PREFIX)" --destdir "$(DESTDIR)"

deb: payload ## the same as a Debian package, in build/deb
	@python3 packaging/deb.py --build $(BUILD)

clean: ## remove every build folder the Makefile makes
	rm -rf build build-nodejs build-fuzz build-tsan build-cov build-asan

help: ## this list
	@sed -nE 's/^##@ (.*)/\n\1/p; s/^([a-z0-9-]+):[^#]*## /  make \1\t/p' Makefile | expand -t 24 | tail -n +2

##@ Set up

deps: ## install what building and testing needs and the machine lacks (apt-get)
	@tools/deps.sh

deps-run:
	@tools/deps.sh run
	@tools/deps.sh guest | sed '/everything is here/d' || echo "deps: going on with the released guest image alone"

deps-all: ## the same, plus clang, clang-tidy and gcovr for fuzz, tidy and coverage
	@tools/deps.sh all

npm: ## forge, anvil, solc and a second EVM, as package-lock.json names them
	@rm -f node_modules/.package-lock.json && tools/npm.sh "development tools" .

npm-hardhat: ## Hardhat, as another local L1; needs Node.js 22
	@tools/hardhat.sh Hardhat

npm-dapps:
	@for folder in . tests/e2e tests/e2e/dapps; do tools/npm.sh "real workloads" $$folder; done

npm-protocols: npm-dapps
	@tools/npm.sh "other protocols" tests/e2e/protocols

tutorial-deps: programs ## what the tutorial uses: tandem, forge, cast, anvil and solc
	@tools/npm.sh tutorial . && tools/npm.sh tutorial tests/e2e

programs: deps-run ## tandem and what it runs, without the tests
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS)
	@ninja -C $(BUILD) -j $(JOBS) programs
	@tools/predeploys.py $(BUILD)

# Everything that an installation has: packaging/layout.py.
payload: docs package
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS)
	@ninja -C $(BUILD) -j $(JOBS) payload
	@tools/predeploys.py --required $(BUILD)
	@tools/npm.sh "compiler of the contracts" . | sed '/ passed, /d; s/^SKIP /no /'
	@$(BUILD)/tandem l1 build .

test-build: deps
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS)
	@tools/predeploys.py $(BUILD)
	@tools/npm.sh "tests with an L1" . | sed '/ passed, /d' || true

##@ Change the code

diagrams: ## draw docs/images/*.svg from their Graphviz sources
	@tools/deps.sh diagrams
	@for source in docs/images/*.dot; do dot -Tsvg -Gfontname=Helvetica -Gfontsize=12 -Gstyle=rounded -Gcolor=gray \
		-Granksep=0.3 -Nfontname=Helvetica -Nfontsize=12 -Nshape=box -Nstyle=rounded,filled -Nfillcolor='#e3e8fb' \
		-Efontname=Helvetica -Efontsize=11 -Earrowsize=0.7 $$source | tr '\n' ' ' >$${source%.dot}.svg; done

format: ## clang-format over every C file
	@git ls-files --cached --others --exclude-standard '*.c' '*.h' '*.cu' '*.cuh' | xargs -r clang-format -i

lint: ## every lint gate, one line each
	@tools/deps.sh lint
	@python3 tools/lint/run.py

lint-new: deps-all portal ## the linters and mypy over the files that release 0.1 did not have
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@tools/npm.sh ESLint tools/lint
	@tools/npm.sh "forge fmt" .
	@python3 tests/lint/test_new_code.py
	@python3 tools/lint/new_code.py --build $(BUILD) --jobs $(JOBS)

tidy: deps-all build ## clang-tidy: bugprone, cert, analyzer (slow)
	@tools/tidy.sh $(BUILD) $(JOBS)

test-long: test-build ## whole nodes, L1 and the slowest tests, which `make test` leaves out
	@tools/npm.sh "stored networks" tests/e2e | sed '/ passed, /d' || true
	@$(BUILD)/tandem l1 build || true # on all cores, before tests wait for it; one of them reports a failure
	@$(RUN_TESTS) $(addprefix --suite ,$(LONG_SUITES)) --no-suite campaign

test-campaigns: test-build ## reproducible guests, the Promela model, fleets of workers, and kills at random moments
	@$(RUN_TESTS) --suite campaign

contracts: deps ## the contracts' tests; UPDATE=--update accepts new gas figures
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@tools/contracts.sh $(BUILD) $(UPDATE)

sim-check: build ## 100 seeds of ten minutes: the check for every change
	$(BUILD)/tandem sim --seed $(SEED) --swarm 100 --nodes 7 --minutes 10 -j $(JOBS)

keys: deps ## write the circuits' fixed roots, after a change of machine or circuits
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@meson compile -C $(BUILD) keys

plans: deps build npm-protocols ## segments, cells and padding of a corpus of real runs (minutes)
	@tests/prover/segment/plans.sh $(BUILD)

##@ Test as users do

e2e: programs ## ethers, viem, web3.js and cast (from npm) against a local network of their own
	@tools/e2e.sh $(BUILD)

tutorial: tutorial-deps ## the tutorial's commands, with one proof (ARGS=--no-proof: none)
	@python3 tests/testnet/tutorial.py $(ARGS) $(BUILD)/tandem

main-job: programs ## `make testnet` until a transfer and a large call are finalized on L1
	@tools/main_job.sh $(BUILD)

main-job-hardhat: programs ## the same with Hardhat's node as L1
	@tools/main_job.sh $(BUILD) --hardhat

workloads: programs npm-protocols ## third-party contracts, their gas compared with anvil's (3 minutes)
	@python3 tests/testnet/real_job.py $(ARGS) --no-proof $(BUILD)/tandem $(BUILD)/workloads

real-job: programs npm-protocols ## the same, finalized on L1 (10 core-minutes); resumes in build/real-job
	@python3 tests/testnet/real_job.py $(ARGS) $(BUILD)/tandem $(BUILD)/real-job

large: programs ## a 2^24-gas transaction and a 30 M block, finalized; resumes in build/large
	@tools/npm.sh large . && tools/npm.sh large tests/e2e
	@python3 tests/testnet/large.py $(ARGS) $(BUILD)/tandem $(BUILD)/large

bridge: programs ## bridge commands under L1 reorgs and interruptions; no proofs
	@tools/npm.sh bridge . && tools/npm.sh bridge tests/e2e
	@python3 tests/testnet/bridge.py $(BUILD)/tandem

exit-walk: programs ## every way out for money, with three proofs; logs in build/exit-walk
	@tools/npm.sh exit-walk . && tools/npm.sh exit-walk tests/e2e
	@python3 tests/testnet/exit_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/exit-walk

chains: programs ## transfers between two chains, with a relayer that is killed; no proofs
	@tools/npm.sh chains . && tools/npm.sh chains tests/e2e
	@python3 tests/testnet/chains.py $(ARGS) $(BUILD)/tandem

chains-walk: programs ## two chains, a validium and a TEE, with four proofs (ARGS=--no-proof: none)
	@tools/npm.sh chains-walk . && tools/npm.sh chains-walk tests/e2e
	@python3 tests/testnet/chains_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/chains-walk

validium: programs ## a committee's faults, the TEE factor and an escape from one member; no proofs
	@tools/npm.sh validium . && tools/npm.sh validium tests/e2e
	@python3 tests/testnet/validium.py $(BUILD)/tandem $(BUILD)/validium

advice: deps build ## the troubleshooting page and the errors' hints, followed to a working node (35 minutes)
	@tools/npm.sh advice . && tools/npm.sh advice tests/e2e
	@tools/hardhat.sh advice || [ $$? = 77 ]
	@TD_VECTORS=$(VECTORS) python3 tests/advice/follow.py $(ARGS) $(BUILD)/tandem

found-job: programs ## the manual's founding, joining and leaving, in network namespaces
	@tools/deps.sh namespaces
	@tools/npm.sh "found-job" .
	@$(BUILD)/tandem l1 build
	@python3 tests/cli/manual.py $(BUILD)/tandem $(ARGS)

installed-job: deb ## the main job from the package, in a clean Debian 12 root (as root)
	@tools/deps.sh packaging
	@python3 tests/packaging/installed_job.py $(BUILD)/deb/tandem_*.deb $(ARGS)

upgrade: upgrade-0-1 $(if $(OLD),,upgrade-0-2) ## both of the following

upgrade-0-1: programs ## a running network of release 0.1 (OLD=PATH, or from git), upgraded and proven
	@tools/npm.sh upgrade . && tools/npm.sh upgrade tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.1)); python3 tests/testnet/upgrade.py $(ARGS) "$$old" $(BUILD)/tandem

upgrade-0-2: programs ## two chains of release 0.2, of which one raises to protocol version 3
	@tools/npm.sh upgrade . && tools/npm.sh upgrade tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); python3 tests/testnet/upgrade_0_2.py $(ARGS) "$$old" $(BUILD)/tandem

native-walk: programs payload npm-dapps ## native programs beside their Solidity twins, finalized on L1; ARGS=--no-proof
	@python3 tests/testnet/native_walk.py $(ARGS) $(BUILD)/tandem

sandwich-walk: programs npm-dapps ## a bot sandwiches a swap in the clear, and fails at /encrypted; ARGS=--no-proof
	@python3 tests/testnet/sandwich_walk.py $(ARGS) $(BUILD)/tandem

tools-walk: programs ## Ponder, Ignition, alto and other third-party tools; ARGS names some
	@tools/deps.sh namespaces
	@tools/npm.sh tools-walk . && tools/npm.sh tools-walk tests/e2e && tools/hardhat.sh tools-walk
	@PATH="$(CURDIR)/build-nodejs/bin:$$PATH" tools/npm.sh tools-walk tests/tools
	@python3 tests/tools/walk.py $(BUILD)/tandem $(ARGS)

volition-walk: programs npm-dapps ## off-chain balances are used, lost and restored, with three proofs; ARGS=--no-proof
	@python3 tests/testnet/volition_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/volition-walk

portal-walk: deps-all programs ## the portal in Chromium and the npm package, with two proofs; ARGS=--no-proof
	@tools/npm.sh portal-walk . && tools/npm.sh portal-walk tests/e2e
	@python3 tests/testnet/portal_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/portal-walk

wrap-vectors: programs
	@tools/deps.sh && tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tandem tests/prover/wrap/wrap_vectors

wrap-job: wrap-vectors npm-dapps ## release 0.2 changes to pairing proofs and back; a wrap and three hash proofs
	@tools/npm.sh wrap-job . && tools/npm.sh wrap-job tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); \
		python3 tests/testnet/wrap_job.py "$$old" $(BUILD)/tandem $(BUILD)/tests/prover/wrap/wrap_vectors

l1-wraps: wrap-vectors ## settle with forged wraps: fallbacks, and gas at Osaka's and Glamsterdam's prices
	@tools/npm.sh l1-wraps . && { tools/hardhat.sh l1-wraps || [ $$? = 77 ]; }
	@python3 tests/settlement/test_wrapping.py $(BUILD)/tandem $(BUILD)/tests/prover/wrap/wrap_vectors

recovery-walk: programs ## release 0.2 upgraded, then overload, a halt, a repair and slashing; six proofs
	@tools/npm.sh recovery-walk . && tools/npm.sh recovery-walk tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); python3 tests/testnet/recovery_walk.py $(ARGS) "$$old" $(BUILD)/tandem

upgrade-stored: programs ## stored networks of releases 0.2 and 0.3, up to a proof on L1 and a withdrawal
	@tools/npm.sh upgrade-stored . && tools/npm.sh upgrade-stored tests/e2e
	@python3 tests/compat/go_on.py $(BUILD)/tandem

##@ Test consensus and the node

sim: build ## one simulated network: seven validators, ten minutes
	$(BUILD)/tandem sim --seed $(SEED) --nodes 7 --minutes 10

swarm: build ## 1000 seeds of thirty minutes: the long campaign
	$(BUILD)/tandem sim --seed $(SEED) --swarm 1000 --nodes 7 --minutes 30 -j $(JOBS)

planted: build ## every planted bug until the simulator finds it
	$(BUILD)/tandem-sim-planted --planted

overload: programs ## a simulated month in which the chain outruns its provers
	$(BUILD)/tandem sim --seed $(SEED) --nodes 4 --overload 30

twins: build ## twin validators: a sample of the enumeration
	$(BUILD)/tandem sim --twins

model: build ## the Promela model: spin proves the rules and refutes the broken variant
	@python3 tools/run_tests.py --build $(BUILD) --suite model

coverage: deps-all ## branch coverage of consensus/ by the tests; fails under 95 %
	@tools/configure.sh build-cov -Dbuildtype=debug -Db_coverage=true -Dtests=enabled \
		-Dvectors=$(VECTORS)
	@ninja -C build-cov -j $(JOBS)
	@tools/coverage.sh build-cov $(JOBS)

scenarios: programs ## faults on real processes: SCENARIOS=all (an hour), l1, or names of files
	@tools/npm.sh "L1 of the scenarios" . | sed '/ passed, /d' || true
	@$(if $(filter all l1 l1_repriced,$(SCENARIOS)),tools/hardhat.sh "repriced L1" | sed '/ passed/d' || true)
	@python3 tests/testnet/scenarios.py $(BUILD)/tandem $(SCENARIOS)

soak: build ## 1000 SIGKILLs of validators at random moments: nothing final is lost
	@python3 tests/testnet/kill.py $(BUILD)/tandem --kills 1000 --seed $(SEED)

sequencer-soak: test-build ## 200 SIGKILLs of one sequencer under load: every receipt stays
	@tools/npm.sh sequencer-soak tests/e2e
	@python3 tests/testnet/kill_sequencer.py $(BUILD)/tandem $(BUILD)/tests/bench/bench_transfers --seed $(SEED) $(ARGS)

wan: programs ## ten validators with the delays of six regions, under faults (30 minutes)
	@tools/deps.sh namespaces
	@python3 tests/endurance/wan.py $(BUILD)/tandem $(VECTORS)/wan_six_regions.csv --seed $(SEED) $(ARGS)

long-life: programs ## 20 M leaves, a join by snapshot, 200,000 blocks pruned and archived
	@tools/npm.sh long-life .
	@$(BUILD)/tandem l1 build
	@python3 tests/endurance/long_life.py $(BUILD)/tandem $(ARGS)

snapshot-join: build ## a new validator begins with a snapshot, with an L1 (6 minutes)
	@tools/npm.sh snapshot-join . && tools/npm.sh snapshot-join tests/e2e
	@python3 tests/testnet/snapshot_l1.py $(BUILD)/tandem

# Every source by the other compiler. Without nvcc: the ordinary build has it, where there is one.
SANITIZED = --no-suite once $(or $(ARGS),--suite unit --suite shell --suite vectors)
sanitize-build: deps-all
	@CC=clang CC_LD=gold tools/configure.sh build-asan -Dwerror=$(WERROR) -Dtests=enabled -Dcuda=disabled \
		-Doptimization=0 -Doptimize_compute=true -Ddebug=false -Dc_args=-gline-tables-only \
		-Db_sanitize=address,undefined -Db_lundef=false -Dvectors=$(VECTORS)
	@meson test -C build-asan --quiet --wrapper true $(SANITIZED) # builds what these tests need, and runs none

sanitize: sanitize-build ## the suites unit, shell and vectors under ASan+UBSan; ARGS="--suite NAME"
	@python3 tools/run_tests.py --build build-asan --jobs $(JOBS) --timeout-multiplier 4 $(SANITIZED)

tsan: deps ## four validators, and one sequencer with a committee, under ThreadSanitizer
	@tools/npm.sh "L1 of the committee" . | sed '/ passed, /d' || true
	@tools/configure.sh build-tsan -Dbuildtype=debugoptimized -Db_sanitize=thread -Dtests=disabled
	@ninja -C build-tsan -j $(JOBS) programs
	@python3 tests/testnet/races.py build-tsan/tandem --seconds $(TSAN_SECONDS)

jitter: deps ## SUITES of tests, ROUNDS times, with syncs and threads delayed at random
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS)
	@for round in $$(seq $(ROUNDS)); do echo "round $$round of $(ROUNDS)"; \
		LD_PRELOAD=$(abspath $(BUILD))/tests/jitter/libjitter.so python3 tools/run_tests.py --build $(BUILD) \
		--jobs $(JOBS) --timeout-multiplier 4 $(addprefix --suite ,$(SUITES)); done

fuzz: deps-all ## every libFuzzer target under ASan+UBSan, FUZZ_RUNS executions each
	@CC=clang tools/configure.sh build-fuzz -Dbuildtype=debugoptimized -Dfuzz=true \
		-Db_sanitize=address,undefined -Db_lundef=false -Dvectors=$(VECTORS)
	@ninja -C build-fuzz -t targets all | sed -nE 's|^(tests/fuzz/\w+/fuzz_\w+): .*|\1|p' | xargs ninja -C build-fuzz -j $(JOBS)
	@JOBS=$(JOBS) tools/fuzz.sh build-fuzz $(FUZZ_RUNS) $(ARGS)

##@ Test settlement

invariants: ## the contracts' twelve invariants, 10,000 runs each (40 core-minutes)
	@tools/npm.sh invariants .
	@python3 tests/settlement/invariants.py

l1-commands: programs ## deploy, upgrade, verify and join, also behind limited endpoints
	@tools/npm.sh l1-commands . && $(BUILD)/tandem l1 build
	@python3 tests/settlement/test_commands.py $(BUILD)/tandem --all
	@python3 tests/settlement/test_deployment.py $(BUILD)/tandem

l1-daemon: programs ## settle on anvil, with one proof (10 minutes); ARGS names tests
	@tools/npm.sh l1-daemon . && $(BUILD)/tandem l1 build
	@tools/deps.sh && tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tests/settlement/l1_batches
	@python3 tests/settlement/test_daemon.py $(BUILD)/tandem $(BUILD)/tests/settlement/l1_batches $(ARGS)

old-blobs: programs ## rebuild a chain older than 18 days from an archive of blobs (1 minute)
	@tools/npm.sh old-blobs . && tools/npm.sh old-blobs tests/e2e
	@python3 tests/testnet/old_blobs.py $(BUILD)/tandem

validators: build ## validators join, leave and are slashed (8 minutes)
	@tools/npm.sh validators . && tools/npm.sh validators tests/e2e
	@python3 tests/testnet/validators.py $(BUILD)/tandem

eras: programs ## halt, eviction, escape and new eras; PROVE=1 adds a proof (10 minutes)
	@tools/npm.sh eras . && tools/npm.sh eras tests/e2e
	@python3 tests/testnet/eras.py $(BUILD)/tandem $(if $(PROVE),--prove)

final: deps build ## a block of transfers, proven and accepted by the contract (6 minutes)
	@tools/final.sh $(BUILD)

##@ Test the prover

fleet: deps build ## provers on PostgreSQL: kills, faults of the store, Prometheus
	@python3 tests/prover/test_fleet.py --all $(BUILD)/tandem $(BUILD)/executor/guest/hello-guest-soft.elf
	@tools/main_job.sh $(BUILD) --postgres
	@python3 tests/testnet/job_store.py $(BUILD)/tandem

mutate: deps-all ## attacks on the proof machine's tables: every column changed, repaired, proven (minutes)
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tests/prover/machine/mutate executor/guest/hello-guest.elf \
		executor/guest/hello-guest-soft.elf
	@meson test -C $(BUILD) --print-errorlogs prover_circuit
	@$(BUILD)/tests/prover/machine/mutate $(BUILD)/executor/guest/hello-guest.elf \
		$(BUILD)/executor/guest/hello-guest-soft.elf

mutants: build ## MUTANTS changed proofs under the parameters of sets B, J and F: none is accepted
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tests/prover/stark/mutants
	@for set in B J F; do $(BUILD)/tests/prover/stark/mutants $$set $(MUTANTS); done

keys-recompute: deps ## compare every circuit's fixed root with the checked-in one (minutes)
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@meson compile -C $(BUILD) keys-recompute

worst-cases: deps ## each meter of a block at its worst, in the guest
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) worst-cases

gpu: deps ## on a GPU (DEVICE=0): byte-equal proofs, compute-sanitizer, figures; into build/gpu-report.txt
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled -Dcuda=enabled
	@ninja -C $(BUILD) -j $(JOBS)
	@python3 tests/prover/cuda/campaign.py $(BUILD) $(or $(PARTS),fast plain kernels blocks final figures sanitizer) --device $(DEVICE)

gpu-emulated: deps ## without a GPU: nvcc's PTX on the host (minutes); more with PARTS
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled -Dcuda=enabled
	@ninja -C $(BUILD) -j $(JOBS) all tests/prover/cuda/ptx/test_prover_ptx
	@python3 tests/prover/cuda/campaign.py $(BUILD) $(or $(PARTS),fast plain kernels block) --emulated

##@ Measure

bench: build ## figures of this machine; ARGS names some, such as prover-peers and node-table
	@meson test -C $(BUILD) --benchmark --verbose --num-processes 1 $(ARGS)

bench-programs: deps build npm-dapps ## gas, cells and speed of native programs (minutes)
	@ninja -C $(BUILD) tests/prover/segment/show_plans
	@python3 -m tests.bench.programs $(BUILD) $(ARGS)

bench-volition: programs npm-dapps ## fee, bytes and cells of off-chain balances (ARGS="--before OTHER_BUILD")
	@ninja -C $(BUILD) tests/prover/segment/show_plans
	@python3 -m tests.bench.volition $(BUILD) $(ARGS)

bench-encrypted: programs npm-dapps ## encrypted swaps a block, their gas and their delay (six minutes)
	@python3 -m tests.bench.encrypted $(ARGS) $(BUILD)/tandem

bench-traces: programs npm-dapps ## traces of a block of swaps, over its execution
	@python3 -m tests.bench.traces $(ARGS) $(BUILD)/tandem

bench-gas: deps build npm-dapps ## native units a gas of transfers, Uniswap swaps and a Groth16 pairing
	@node tests/prover/segment/corpus.mjs --per-gas $(BUILD)/tandem $(BUILD)/bench-gas

throughput: programs npm-dapps ## transfers and swaps a second that the local network takes, with its L1
	@python3 tests/testnet/throughput.py $(ARGS) $(BUILD)/tandem

# The long campaigns and the benchmarks.  The Makefile includes this file, and `make help-campaigns` lists it.
SCENARIOS ?= all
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

# `make release-check` runs every described target above "Measure", so that a new one cannot be forgotten.
DESCRIBED := sed -nE '/^\#\#@ Measure/q; s/^([a-z0-9-]+):[^\#]*\#\# .*/\1/p' tests/campaigns.mk
# `ci` or another campaign does all that these do.
COVERED := contracts-slither contracts-symbolic features-walk found-job model upgrade workloads
CAMPAIGNS ?= ci geth-job tutorial tidy $(filter-out $(COVERED),$(shell $(DESCRIBED)))

##@ Test as users do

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
	@python3 tests/testnet/bridge.py $(ARGS) $(BUILD)/tandem

exit-walk: programs ## every way out for money, with three proofs; logs in build/exit-walk
	@tools/npm.sh exit-walk . && tools/npm.sh exit-walk tests/e2e
	@python3 tests/testnet/exit_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/exit-walk

chains: programs ## transfers between two chains, with a relayer that is killed; no proofs
	@tools/npm.sh chains . && tools/npm.sh chains tests/e2e
	@python3 tests/testnet/chains.py $(ARGS) $(BUILD)/tandem

fast-bridge: programs ## the bridge commands for fast transfers and for tokens born on a chain; no proofs
	@tools/npm.sh fast-bridge . && tools/npm.sh fast-bridge tests/e2e
	@python3 tests/testnet/fast_bridge.py $(ARGS) $(BUILD)/tandem

filler: programs ## `tandem fill` against bad orders, a kill, each reason to stop and a reorg; mock proofs
	@tools/npm.sh filler .
	@python3 tests/testnet/filler.py $(ARGS) $(BUILD)/tandem

repriced: programs ## the filler and the npm package at Glamsterdam's prices, on Hardhat; mock proofs
	@tools/npm.sh repriced . && tools/npm.sh repriced sdk/viem && tools/hardhat.sh repriced
	@python3 tests/testnet/repriced.py $(BUILD)/tandem
	@python3 tests/testnet/filler.py $(BUILD)/tandem --repriced \
		--only quotes_its_gas,fills_a_token_whose_recipient_spends_its_balance

chains-walk: programs ## two chains, a validium and a TEE, with four proofs (ARGS=--no-proof: none)
	@tools/npm.sh chains-walk . && tools/npm.sh chains-walk tests/e2e
	@python3 tests/testnet/chains_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/chains-walk

validium: programs ## a committee's faults, the TEE factor and an escape from one member; no proofs
	@tools/npm.sh validium . && tools/npm.sh validium tests/e2e
	@python3 tests/testnet/validium.py $(ARGS) $(BUILD)/tandem $(BUILD)/validium

advice: deps build geth ## the troubleshooting page and the errors' hints, followed to a working node (35 minutes)
	@tools/npm.sh advice . && tools/npm.sh advice tests/e2e
	@tools/hardhat.sh advice || [ $$? = 77 ]
	@$(BUILD)/tandem l1 build # which a case types, and must not wait minutes for
	@TD_VECTORS=$(VECTORS) python3 tests/advice/follow.py $(ARGS) $(BUILD)/tandem

found-job: programs ## the manual's founding, joining and leaving, in network namespaces
	@tools/deps.sh namespaces
	@tools/npm.sh "found-job" .
	@$(BUILD)/tandem l1 build
	@python3 tests/cli/manual.py $(BUILD)/tandem $(ARGS)

installed-job: deb ## the main job from the package, in a clean Debian 12 root (as root)
	@tools/deps.sh packaging
	@python3 tests/packaging/installed_job.py $(BUILD)/deb/tandem_*.deb $(ARGS)

dist-job: dist deb ## deposit to claim from the tarball on bare Debian 12 and 13, and in the image (as root)
	@tools/deps.sh packaging
	@python3 tests/packaging/dist_job.py $(BUILD) $(ARGS)

upgrade: upgrade-0-1 $(if $(OLD),,upgrade-0-2 upgrade-0-3) ## the three that follow

upgrade-0-1: programs ## a running network of release 0.1 (OLD=PATH, or from git), upgraded and proven
	@tools/npm.sh upgrade . && tools/npm.sh upgrade tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.1)); python3 tests/testnet/upgrade.py $(ARGS) "$$old" $(BUILD)/tandem

upgrade-0-2: programs ## two chains of release 0.2, of which one raises to protocol version 3
	@tools/npm.sh upgrade . && tools/npm.sh upgrade tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); python3 tests/testnet/upgrade_0_2.py $(ARGS) "$$old" $(BUILD)/tandem

upgrade-0-3: programs ## a running network of release 0.3, then a proof and a withdrawal; ARGS="--l1 geth --convert"
	@tools/npm.sh upgrade . && tools/npm.sh upgrade tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.3)); python3 tests/testnet/upgrade_0_3.py $(ARGS) "$$old" $(BUILD)/tandem

convert-0-3: programs ## every stored database converted and back, and a converted validator, read by release 0.3
	@old=$(or $(OLD),$$(tools/old_release.sh 0.3)); python3 tests/compat/test_convert.py $(BUILD)/tandem "$$old" && \
		python3 tests/testnet/convert.py $(BUILD)/tandem "$$old"

native-walk: programs payload npm-dapps ## native programs beside their Solidity twins, finalized on L1; ARGS=--no-proof
	@python3 tests/testnet/native_walk.py $(ARGS) $(BUILD)/tandem

kit-walk: deps programs npm ## cJSON, LZ4 and two crates as native programs; the generated ABI against solc's
	@tools/compilers.sh
	@python3 tests/executor/program/libraries.py $(BUILD)/tandem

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

transfers-walk: programs geth ## fast transfers, a killed filler and a chain's own token on geth, with four proofs
	@tools/npm.sh transfers-walk . && tools/npm.sh transfers-walk tests/e2e
	@python3 tests/testnet/transfers_walk.py --l1 geth $(ARGS) $(BUILD)/tandem $(BUILD)/transfers-walk

light-walk: deps-all programs ## the light client: a lying node, a change of validators, a busy sequencer; no proofs
	@tools/npm.sh light-walk . && tools/npm.sh light-walk tests/e2e
	@python3 tests/testnet/light_walk.py $(ARGS) $(BUILD)/tandem

wrap-vectors: programs
	@tools/deps.sh && tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tandem tests/prover/wrap/wrap_vectors

features-walk: wrap-vectors deps-all npm-dapps ## every optional feature and the npm package on one network; no proofs
	@python3 tests/testnet/features_walk.py $(ARGS) $(BUILD)/tandem $(BUILD)/tests/prover/wrap/wrap_vectors

wrap-job: wrap-vectors npm-dapps ## release 0.2 changes to pairing proofs and back; a wrap and three hash proofs
	@tools/npm.sh wrap-job . && tools/npm.sh wrap-job tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); \
		python3 tests/testnet/wrap_job.py $(ARGS) "$$old" $(BUILD)/tandem $(BUILD)/tests/prover/wrap/wrap_vectors

l1-wraps: wrap-vectors ## settle with forged wraps: fallbacks, and gas at Osaka's and Glamsterdam's prices
	@tools/npm.sh l1-wraps . && { tools/hardhat.sh l1-wraps || [ $$? = 77 ]; }
	@python3 tests/settlement/test_wrapping.py $(BUILD)/tandem $(BUILD)/tests/prover/wrap/wrap_vectors

recovery-walk: programs ## release 0.2 upgraded, then overload, a halt, a repair and slashing; six proofs
	@tools/npm.sh recovery-walk . && tools/npm.sh recovery-walk tests/e2e
	@old=$(or $(OLD),$$(tools/old_release.sh 0.2)); python3 tests/testnet/recovery_walk.py $(ARGS) "$$old" $(BUILD)/tandem

upgrade-stored: programs ## stored networks of releases 0.2 to 0.4, up to a proof on L1 and a withdrawal
	@tools/npm.sh upgrade-stored . && tools/npm.sh upgrade-stored tests/e2e
	@python3 tests/compat/go_on.py $(ARGS) $(BUILD)/tandem

##@ Test consensus and the node

# Also where CI is set, since prover_devices needs the plain kernels.
test-campaigns: GPU_CODE = all
test-campaigns: test-build ## reproducible guests, the Promela model, fleets of workers, random kills, faults of geth
	@$(RUN_TESTS) --suite campaign --no-suite checked-long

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
	@tools/predeploys.py build-cov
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

power-cuts: test-build ## 10,000 power cuts, kills and failed writes of the page log
	@TD_CUTS=10000 $(BUILD)/tests/chain/test_chain_page_log --filter 'page_log/*'

wan: programs ## ten validators with the delays of six regions, under faults (30 minutes)
	@tools/deps.sh namespaces
	@python3 tests/endurance/wan.py $(BUILD)/tandem $(VECTORS)/wan_six_regions.csv --seed $(SEED) $(ARGS)

many-validators: programs geth ## 256 validators: joins, a third of the stake lost, a proof on geth (60 to 90 minutes)
	@tools/npm.sh many-validators . && tools/npm.sh many-validators tests/e2e
	@python3 tests/endurance/many_validators.py --l1 geth $(ARGS) $(BUILD)/tandem

long-life: programs ## 20 M leaves, a join by snapshot, 200,000 blocks pruned and archived
	@tools/npm.sh long-life .
	@python3 tests/endurance/long_life.py $(BUILD)/tandem $(ARGS)

snapshot-join: build ## a new validator begins with a snapshot, with an L1 (6 minutes)
	@tools/npm.sh snapshot-join . && tools/npm.sh snapshot-join tests/e2e
	@python3 tests/testnet/snapshot_l1.py $(ARGS) $(BUILD)/tandem

# Every source by the other compiler. Without nvcc: the ordinary build has it, where there is one.
SANITIZED = --no-suite once $(or $(ARGS),--suite unit --suite shell --suite vectors)
sanitize-build: deps-all
	@CC=clang CC_LD=gold tools/configure.sh build-asan -Dwerror=$(WERROR) -Dtests=enabled -Dcuda=disabled \
		-Doptimization=0 -Doptimize_compute=true -Ddebug=false -Dc_args=-gline-tables-only \
		-Db_sanitize=address,undefined -Db_lundef=false -Dvectors=$(VECTORS)
	@meson test -C build-asan --quiet --wrapper true $(SANITIZED) # builds what these tests need, and runs none

sanitize: sanitize-build ## the suites unit, shell and vectors under ASan+UBSan; ARGS="--suite NAME"
	@tools/predeploys.py build-asan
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
	@tools/deps.sh fuzz
	@CC=clang tools/configure.sh build-fuzz -Dbuildtype=debugoptimized -Dfuzz=true \
		-Db_sanitize=address,undefined -Db_lundef=false -Dvectors=$(VECTORS)
	@ninja -C build-fuzz -t targets all | sed -nE 's|^(tests/fuzz/\w+/fuzz_\w+): .*|\1|p' | \
		xargs ninja -C build-fuzz -j $(JOBS) tests/consensus/golden_vectors
	@JOBS=$(JOBS) tools/fuzz.sh build-fuzz $(FUZZ_RUNS) $(ARGS)

##@ Test settlement

invariants: ## the contracts' sixteen invariants, 10,000 runs each (80 core-minutes)
	@tools/npm.sh invariants .
	@python3 tests/settlement/invariants.py

contracts-slither: ## Slither on the contracts: each finding needs a written reason
	@tools/npm.sh contracts-slither .
	@python3 tests/settlement/slither/run.py

contracts-checked: ## the model with its replay (50 core-minutes, or ARGS=RUNS), then halmos and Slither
	@tools/npm.sh contracts-checked . && tools/npm.sh contracts-checked tests/settlement/model
	@python3 -m tests.settlement.model.check --seed $(SEED) --campaign $(ARGS)
	@$(MAKE) --no-print-directory contracts-symbolic contracts-slither ARGS=

contracts-symbolic: ## halmos proves properties 16 to 26 (12 core-minutes); resumes, and ARGS selects by name
	@tools/npm.sh contracts-symbolic .
	@python3 tests/settlement/symbolic/run.py $(ARGS)

l1-commands: programs ## deploy, upgrade, verify and join, also behind limited endpoints
	@tools/npm.sh l1-commands . && $(BUILD)/tandem l1 build
	@python3 tests/settlement/test_commands.py $(BUILD)/tandem --all
	@python3 tests/settlement/test_deployment.py $(BUILD)/tandem
	@python3 tests/compat/test_upgrade.py $(BUILD)/tandem --all

l1-daemon: programs ## settle on anvil, with one proof (10 minutes); ARGS names tests
	@tools/npm.sh l1-daemon . && $(BUILD)/tandem l1 build
	@tools/deps.sh && tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) tests/settlement/l1_batches
	@python3 tests/settlement/test_daemon.py $(BUILD)/tandem $(BUILD)/tests/settlement/l1_batches $(ARGS)

l1-freeze: programs ## settle proves during a fault freeze, and sends afterwards; two or three proofs
	@tools/npm.sh l1-freeze . && $(BUILD)/tandem l1 build
	@python3 tests/settlement/test_freeze.py $(BUILD)/tandem --prove Proofs

l1-daemon-geth: geth ## the same on geth
	@$(MAKE) l1-daemon ARGS="--l1 geth $(ARGS)"

l1-faults-geth: geth ## the scenarios with faults of L1, on geth
	@$(MAKE) scenarios SCENARIOS="l1 --l1 geth"

old-blobs: programs ## rebuild a chain older than 18 days from an archive of blobs (1 minute)
	@tools/npm.sh old-blobs . && tools/npm.sh old-blobs tests/e2e
	@python3 tests/testnet/old_blobs.py $(ARGS) $(BUILD)/tandem

validators: build ## validators join, leave and are slashed (8 minutes)
	@tools/npm.sh validators . && tools/npm.sh validators tests/e2e
	@python3 tests/testnet/validators.py $(ARGS) $(BUILD)/tandem

eras: programs ## halt, eviction, escape and new eras; PROVE=1 adds a proof (10 minutes)
	@tools/npm.sh eras . && tools/npm.sh eras tests/e2e
	@python3 tests/testnet/eras.py $(ARGS) $(BUILD)/tandem $(if $(PROVE),--prove)

final: deps build ## a block of transfers, proven and accepted by the contract (6 minutes)
	@tools/final.sh $(BUILD)

##@ Test the prover

plans: deps build npm-protocols ## segments, cells and padding of a corpus of real runs (minutes)
	@tests/prover/segment/plans.sh $(BUILD)

# Debian's package is only unpacked, since installing it would start a service.
build-tools/prometheus:
	@command -v promtool >/dev/null || { mkdir -p $@.new && cd $@.new && apt-get download prometheus && \
		dpkg -x prometheus_*.deb . && mv "$(CURDIR)/$@.new" "$(CURDIR)/$@"; } || echo "Prometheus could not be fetched"

fleet: deps build build-tools/prometheus ## provers on PostgreSQL: kills, faults of the store, Prometheus
	@PATH="$$PATH:$(CURDIR)/build-tools/prometheus/usr/bin" \
		python3 tests/prover/test_fleet.py --all $(BUILD)/tandem $(BUILD)/executor/guest/hello-guest-soft.elf
	@tools/main_job.sh $(BUILD) --postgres
	@python3 tests/testnet/job_store.py $(BUILD)/tandem

checked-long: checked-inputs test-build ## the checker's mutants, a second solver, all forgeries, fuzzed guests; resumes
	@tools/deps.sh checked-long
	@$(CHECKER) --part long --resume $(ARGS)
	@$(RUN_TESTS) --suite checked-long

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

gpu-emulated: deps ## without a GPU: nvcc's PTX on the host (minutes); more with PARTS
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled -Dcuda=enabled
	@ninja -C $(BUILD) -j $(JOBS) all tests/prover/cuda/ptx/test_prover_ptx
	@python3 tests/prover/cuda/campaign.py $(BUILD) $(or $(PARTS),fast plain kernels block) --emulated

##@ Measure

scale: test-build ## many cores, a large state, a long history and provers, beside release 0.3 (an hour); ARGS names parts
	@old=$(or $(OLD),$$(tools/old_release.sh 0.3)); python3 -m tests.bench.scale $(BUILD) "$$old" $(ARGS)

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

bench-fast: programs ## the time and gas of fast transfers and withdrawals (six minutes)
	@tools/npm.sh bench-fast . && tools/npm.sh bench-fast tests/e2e
	@python3 -m tests.bench.fast $(ARGS) $(BUILD)/tandem

bench-light: ## the light client's processor time for a slot; ARGS names numbers of validators
	@python3 -m tests.bench.light $(ARGS)

bench-gas: deps build npm-dapps ## native units a gas of transfers, Uniswap swaps and a Groth16 pairing
	@node tests/prover/segment/corpus.mjs --per-gas $(BUILD)/tandem $(BUILD)/bench-gas

throughput: programs npm-dapps ## transfers and swaps a second that the local network takes, with its L1
	@python3 tests/testnet/throughput.py $(ARGS) $(BUILD)/tandem

# The benchmarks that need more than `make bench`.  The Makefile includes this file.
# A built tandem of an earlier release; without one it is built from this repository's history.
OLD ?=

##@ Measure

figures: test-build npm-protocols ## the manual's main figures, on an idle machine (half an hour); rewrites the pages
	@ninja -C $(BUILD) -j $(JOBS) meson-benchmark-prereq tests/bench/guest_profile
	@old=$(or $(OLD),$$(tools/old_release.sh 0.4)); python3 -m tests.bench.record $(BUILD) "$$old"
	@python3 tools/lint/figures.py

scale: test-build ## many cores, a large state, a long history and provers, beside release 0.3 (an hour); ARGS names parts
	@old=$(or $(OLD),$$(tools/old_release.sh 0.3)); python3 -m tests.bench.scale $(BUILD) "$$old" $(ARGS)

bench-guest: deps npm-protocols ## cells and units of the corpus beside release 0.4; ARGS=--prove adds core-seconds
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) network executor/guest/tandem-guest.elf tests/bench/guest_profile
	@old=$(or $(OLD),$$(tools/old_release.sh 0.4)); python3 -m tests.bench.guest $(BUILD) "$$old" $(ARGS)

bench-programs: deps build npm-dapps ## gas, cells and speed of native programs (minutes)
	@ninja -C $(BUILD) tests/prover/segment/show_plans
	@python3 -m tests.bench.programs $(BUILD) $(ARGS)

bench-volition: test-build npm-dapps ## fee, bytes and cells of off-chain balances (ARGS="--before OTHER_BUILD")
	@ninja -C $(BUILD) tests/prover/segment/show_plans
	@python3 -m tests.bench.volition $(BUILD) $(ARGS)

bench-encrypted: programs npm-dapps ## encrypted swaps a block, their gas and their delay (six minutes)
	@python3 -m tests.bench.encrypted $(ARGS) $(BUILD)/tandem

bench-traces: programs npm-dapps ## traces of a block of swaps, over its execution
	@python3 -m tests.bench.traces $(ARGS) $(BUILD)/tandem

bench-fast: programs ## the time and gas of fast transfers and withdrawals (six minutes)
	@tools/npm.sh bench-fast . && tools/npm.sh bench-fast tests/e2e
	@python3 -m tests.bench.fast $(ARGS) $(BUILD)/tandem

bench-light: ## the light client's processor time for a slot and a receipt; ARGS names numbers of validators
	@python3 -m tests.bench.light $(ARGS)

bench-gas: deps build npm-dapps ## native units a gas of transfers, Uniswap swaps and a Groth16 pairing
	@node tests/prover/segment/corpus.mjs --per-gas $(BUILD)/tandem $(BUILD)/bench-gas

throughput: programs npm-dapps ## transfers and swaps a second that the local network takes, with its L1
	@python3 tests/testnet/throughput.py $(ARGS) $(BUILD)/tandem

bench-host: programs npm-dapps ## a GPU's host by stage, beside release 0.5; its proofs are made once (half an hour)
	@old=$(or $(OLD),$$(tools/old_release.sh 0.5)); python3 -m tests.bench.host $(BUILD) --old "$$old" $(ARGS)

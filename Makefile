# Thin front for meson.  `make help` lists the main targets; docs/internals/testing.md explains them.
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
CHECKER := tools/checker.sh --build $(BUILD) --jobs $(JOBS)
# In CI a warning is an error; elsewhere a newer compiler's new warning must not stop a user.
WERROR ?= $(if $(CI),true,false)
VECTORS ?= ../shared/vectors
SEED ?= 1
# The GPU of `make gpu`.
DEVICE ?= 0
# Of `make gpu` and `make gpu-emulated`: fast, plain, kernels, block, blocks, final, figures, sanitizer.
PARTS ?=
# Options of the script behind a campaign, such as --no-proof or "--l1 geth".
ARGS ?=
# What `make test` leaves to `make test-long`.
LONG_SUITES := long once shell e2e
# The guest image that programs prove with: released, compiled (from the sources), or a file.
GUEST ?= released
# The same for chains of release 0.2: released, or a file.
GUEST_0_2 ?= released
# GPU code to compile: all, or least, which leaves out the plain kernels and the newest cards.
GPU_CODE ?= $(if $(CI),least,all)
# The CUDA kernels: auto, which compiles them where there is an nvcc, enabled or disabled.
CUDA = auto
MESON_OPTIONS = -Dbuildtype=release -Dwerror=$(WERROR) -Dvectors=$(VECTORS) -Dguest=$(GUEST) \
	-Dguest_0_2=$(GUEST_0_2) -Dgpu_code=$(GPU_CODE) -Dcuda=$(CUDA)

# No target is a file.
.PHONY: $(shell sed -nE 's/^([a-z0-9-]+):.*/\1/p' Makefile tests/campaigns.mk)

##@ Run and install

# What comes from npm arrives while the compiler runs.
testnet: deps-run ## a local network with four validators, an L1 and a prover, until Ctrl-C
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS)
	@{ tools/npm.sh "L1 of the network" . || true; tools/portal.sh $(BUILD) || true; tools/predeploys.py $(BUILD); } \
		>$(BUILD)/npm.log 2>&1 & \
		status=0; ninja -C $(BUILD) -j $(JOBS) programs || status=$$?; wait $$! || status=$$?; \
		sed '/ passed, /d' $(BUILD)/npm.log; exit $$status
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

deb: payload anvil ## the same as a Debian package, and anvil as another, in build/deb
	@python3 packaging/deb.py --build $(BUILD)

dist: CUDA = enabled
dist: GPU_CODE = all
dist: deps-dist payload anvil ## a tarball that runs on a bare Debian, in build/dist; CUDA=disabled: without kernels
	@python3 packaging/dist.py --build $(BUILD) $(if $(filter enabled,$(CUDA)),,--without-kernels)

clean: ## remove every build folder the Makefile makes
	rm -rf build build-nodejs build-fuzz build-tsan build-cov build-asan build-tools

list_targets = sed -nE 's/^\#\#@ (.*)/\n\1/p; s/^([a-z0-9-]+):[^\#]*\#\# /  make \1\t/p' $(1) | expand -t 24 | tail -n +2

help: ## this list
	@$(call list_targets,Makefile)

help-campaigns: ## the targets of the long campaigns and benchmarks
	@$(call list_targets,tests/campaigns.mk)

##@ Set up

deps: ## install what building and testing needs and the machine lacks (apt-get)
	@tools/deps.sh

deps-run:
	@tools/deps.sh run
	@tools/deps.sh guest | sed '/everything is here/d' || echo "deps: going on with the released guest image alone"

deps-all: ## the same, plus clang, clang-tidy and gcovr for fuzz, tidy and coverage
	@tools/deps.sh all

deps-ci: deps-all geth npm-dapps ## the same, plus geth, nvcc and Rust for RISC-V; needs micromamba
	@tools/compilers.sh

deps-dist:
	@[ $(CUDA) != enabled ] || PATH=$$PATH:/usr/local/cuda/bin:build-tools/conda/bin command -v nvcc >/dev/null || { \
		echo "dist: the CUDA kernels need nvcc. Install CUDA's toolkit, or run tools/compilers.sh (needs micromamba)."; \
		echo "For a tarball that proves on the CPU only: make dist CUDA=disabled"; exit 69; } >&2
	@tools/deps.sh dist

anvil:
	@tools/npm.sh anvil . | sed '/ passed, /d; s/^SKIP /no /'

geth: ## geth, in build-tools/bin; needs Go or micromamba
	@tools/geth.sh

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

test-build: deps
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS)
	@tools/predeploys.py $(BUILD)
	@tools/npm.sh "tests with an L1" . | sed '/ passed, /d' || true
	@tools/checker.sh --install || true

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

lint-new: deps-all programs portal ## the linters and mypy over the files that release 0.1 did not have
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@tools/npm.sh ESLint tools/lint
	@tools/npm.sh "forge fmt" .
	@python3 tests/lint/test_new_code.py
	@python3 tools/lint/new_code.py --build $(BUILD) --jobs $(JOBS)

tidy: deps-all build ## clang's static analyzer over the sources that release 0.1 did not have (slow)
	@python3 tools/lint/new_code.py --build $(BUILD) --jobs $(JOBS) --analyzer

test-long: test-build ## whole nodes, L1 and the slowest tests, which `make test` leaves out
	@tools/npm.sh "stored networks" tests/e2e | sed '/ passed, /d' || true
	@$(BUILD)/tandem l1 build || true # on all cores, before the test of storage layouts waits for it, and reports a failure
	@$(RUN_TESTS) $(addprefix --suite ,$(LONG_SUITES)) --no-suite campaign

artifacts: deps-run ## after an edit of a contract: its bindings, and its code in settlement/compiled
	@tools/npm.sh "compiler of the contracts" . | sed '/ passed, /d; s/^SKIP /no /'
	@tools/bindings.py update
	@$(MAKE) --no-print-directory programs
	@python3 packaging/artifacts.py update $(BUILD)/tandem

contracts: deps ## the contracts' tests; UPDATE=--update accepts new gas figures
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@tools/contracts.sh $(BUILD) $(UPDATE)

contracts-model: ## the contracts' model, and its traces replayed on them (2 core-minutes)
	@tools/npm.sh contracts-model . && tools/npm.sh contracts-model tests/settlement/model
	@python3 -m tests.settlement.model.check --seed $(SEED)

sim-check: build ## 100 seeds of ten minutes: the check for every change
	$(BUILD)/tandem sim --seed $(SEED) --swarm 100 --nodes 7 --minutes 10 -j $(JOBS)

checked-inputs: deps
	@tools/deps.sh checked
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) checked-inputs

checked: checked-inputs ## prove the tables against their specifications, and check circuits, verifiers and lemmas
	@meson test -C $(BUILD) --print-errorlogs --timeout-multiplier 4 prover_attacks prover_circuit \
		prover_security prover_wrap checked_manuals executor_released_fuzz executor_released_requests
	@$(CHECKER) $(ARGS)

keys: ## write the circuits' fixed roots after a change of machine or circuits, if `make checked` passes
	@$(MAKE) --no-print-directory checked ARGS=--for-keys || { echo "keys: none were written, since the check failed"; exit 1; }
	@meson compile -C $(BUILD) keys

##@ Test the whole

e2e: programs ## ethers, viem, web3.js and cast (from npm) against a local network of their own
	@tools/e2e.sh $(BUILD)

tutorial: tutorial-deps ## the tutorial's commands, with one proof (ARGS=--no-proof: none)
	@python3 tests/testnet/tutorial.py $(ARGS) $(BUILD)/tandem

main-job: programs ## `make testnet` until a transfer and a large call are finalized on L1
	@tools/main_job.sh $(BUILD) $(ARGS)

geth-job: programs geth npm-dapps ## four validators on geth, through a reorg and a crash, to a claim; ARGS=--no-proof
	@python3 tests/testnet/geth_job.py $(ARGS) $(BUILD)/tandem

# One simulated network: seven validators, ten minutes.
sim: build
	$(BUILD)/tandem sim --seed $(SEED) --nodes 7 --minutes 10

gpu gpu-emulated: CUDA = enabled
gpu gpu-emulated: GPU_CODE = all
gpu: deps ## on a GPU (DEVICE=0): byte-equal proofs, compute-sanitizer, figures; into build/gpu-report.txt
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS)
	@python3 tests/prover/cuda/campaign.py $(BUILD) $(or $(PARTS),fast plain kernels blocks final figures sanitizer) --device $(DEVICE)

bench: build ## figures of this machine; ARGS names some, such as prover-peers and node-table
	@meson test -C $(BUILD) --benchmark --verbose --num-processes 1 $(ARGS)

ci:
	@.ci/run

release-check: deps-ci ## every campaign, or CAMPAIGNS="NAME…", with a table at the end; resumes
	@python3 tools/release_check.py --folder $(BUILD)/release-check $(CAMPAIGNS)

include tests/campaigns.mk

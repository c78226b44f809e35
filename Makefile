# Thin front for meson.  `make help` lists the main targets; docs/internals/testing.md explains them.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := build
.NOTPARALLEL:
# For tests.lib.
export PYTHONPATH := $(CURDIR)
export PYTHONDONTWRITEBYTECODE := 1
# What tools/toolchain.sh installs where the machine's own is too old.
export PATH := $(CURDIR)/build-tools/toolchain/bin:$(PATH)

BUILD ?= build
PREFIX ?= /usr/local
DESTDIR ?=
JOBS ?= $(shell nproc)
# A warning is an error with the compiler that CI has.  Another one's new warning must not stop a user.
WERROR ?= $(if $(CI)$(shell $(CC) -v 2>&1 | tr '\n' ' ' | grep 'Target: x86_64.*gcc version 16'),true,false)
VECTORS ?= ../shared/vectors
SEED ?= 1
# The GPU of `make gpu`.
DEVICE ?= 0
# Of `make gpu` and `make gpu-emulated`: the parts of `tandem prover check`, which docs/operate/gpu-check.md lists.
PARTS ?=
# Options of the script behind a row, such as --no-proof or "--l1 geth".
ARGS ?=
# The guest image that programs prove with: released, compiled (from the sources), or a file.
GUEST ?= released
# The same for chains of releases 0.3 and 0.4, and of release 0.2: released, or a file.
GUEST_0_3 ?= released
GUEST_0_2 ?= released
# GPU code to compile: all, or least, which leaves out the plain kernels and the newest cards.
GPU_CODE ?= $(if $(CI),least,all)
# The CUDA kernels: auto, which compiles them where there is an nvcc, enabled or disabled.
CUDA = auto
MESON_OPTIONS = -Dbuildtype=release -Dwerror=$(WERROR) -Dvectors=$(VECTORS) -Dguest=$(GUEST) \
	-Dguest_0_3=$(GUEST_0_3) -Dguest_0_2=$(GUEST_0_2) -Dgpu_code=$(GPU_CODE) -Dcuda=$(CUDA)

# Rows for `make release-check`, `make campaigns` and `make check-table`, instead of their own choice.
CAMPAIGNS ?=
# `make campaigns` looks at the changes since this commit: release 0.5.
SINCE ?= 9095b381
# Options of the runner, such as --dry-run.
CHECK ?=
RUNNER = tools/toolchain.sh && BUILD=$(BUILD) JOBS=$(or $(TEST_JOBS),$(JOBS)) VECTORS=$(VECTORS) SEED=$(SEED) \
	MESON_OPTIONS="$(MESON_OPTIONS)" exec python3 -m tools.check $(CHECK)
ROWS := $(sort $(shell sed -nE 's/^\[row\.([^]]*)\].*/\1/p; s/^also = \[([^]]*)\].*/\1/p' tests/checks.toml | tr '",' '  '))

# No target is a file.
.PHONY: $(ROWS) $(shell sed -nE 's/^([a-z0-9-]+):.*/\1/p' Makefile tests/bench.mk)

##@ Run and install

# What comes from npm arrives while the compiler runs.  A node looks for the portal at each request, so blocks need not
# wait for that.
testnet: deps-run ## a local network with four validators, an L1 and a prover, until Ctrl-C
	@mkdir -p $(BUILD)
	@{ tools/npm.sh "L1 of the network" . || true; tools/predeploys.py $(BUILD); } >$(BUILD)/npm.log 2>&1 & status=0; \
		tools/configure.sh $(BUILD) $(MESON_OPTIONS) $(if $(wildcard $(BUILD)/build.ninja),,-Dtests=disabled) && \
		ninja -C $(BUILD) -j $(JOBS) $(if $(filter --faults,$(ARGS))$(wildcard $(BUILD)/tandem-byz),programs,network) || \
		status=$$?; wait $$! || status=$$?; sed '/ passed, /d' $(BUILD)/npm.log; exit $$status
	@tools/portal.sh $(BUILD) >$(BUILD)/portal.log 2>&1 || echo "no portal: see $(BUILD)/portal.log" &
	@$(BUILD)/tandem testnet up -n 4 $(ARGS)

build: ## release build into build/ (the default target)
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) $$(grep -sqx -- -Dtests=disabled $(BUILD)/.make-options && echo -Dtests=auto)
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
	@rm -f $(BUILD)/tandem-viem-*.tgz
	@cd sdk/viem && exec 8<. && flock 8 && rm -rf dist && \
		npm pack --loglevel=error --ignore-scripts=false --pack-destination "$(abspath $(BUILD))"

install: payload ## programs, contracts, units and manual into PREFIX (/usr/local), below DESTDIR
	@python3 packaging/install.py install --build $(BUILD) --prefix "$(PREFIX)" --destdir "$(DESTDIR)"

uninstall: ## remove them from PREFIX again; home folders stay
	@python3 packaging/install.py uninstall --prefix "$(PREFIX)" --destdir "$(DESTDIR)"

deb: payload anvil ## the same as a Debian package, and anvil as another, in build/deb
	@python3 packaging/deb.py --build $(BUILD)

dist: CUDA = enabled
dist: GPU_CODE = all
dist: deps-dist payload anvil ## a tarball for Linux with glibc 2.35 or later, in build/dist; CUDA=disabled: without kernels
	@ninja -C $(BUILD) -j $(JOBS) portable
	@python3 packaging/dist.py --build $(BUILD) $(if $(filter enabled,$(CUDA)),,--without-kernels)

gpu-kit: deps-dist deps anvil ## what tests a GPU on a machine with nothing installed, in build/kit; under 32 MB
	@tools/configure.sh $(BUILD) $(MESON_OPTIONS) -Dtests=enabled
	@ninja -C $(BUILD) -j $(JOBS) network portable tests/prover/cuda/test_prover_cuda
	@tools/predeploys.py $(BUILD)
	@python3 -m tools.workloads $(BUILD)
	@python3 packaging/dist.py --build $(BUILD) --gpu-kit

dist-arm64: payload ## the same for arm64, cross-compiled and without kernels, in build-arm64/dist
	@tools/deps.sh arm64
	@JOBS=$(JOBS) packaging/arm64.sh build-arm64 -Dbuildtype=release -Dwerror=$(WERROR)
	@python3 packaging/dist.py --build $(BUILD) --arm64 build-arm64

clean: ## remove every build folder the Makefile makes
	rm -rf build build-arm64 build-fuzz build-tsan build-cov build-asan build-tools

list_targets = sed -nE 's/^\#\#@ (.*)/\n\1/p; s/^([a-z0-9-]+):[^\#]*\#\# /  make \1\t/p' $(1) | expand -t 24 | tail -n +2

help: ## this list
	@$(call list_targets,Makefile)

help-campaigns: check-table ## the checks, and the targets of further benchmarks
	@$(call list_targets,tests/bench.mk)

##@ Set up

deps: ## install what building and testing needs and the machine lacks (apt-get)
	@tools/toolchain.sh
	@tools/deps.sh

deps-run:
	@tools/toolchain.sh
	@tools/deps.sh run
	@tools/deps.sh guest | sed '/everything is here/d' || echo "deps: going on with the released guest image alone"

deps-all: ## the same, plus clang, clang-tidy and what else the linters and walks need
	@tools/toolchain.sh
	@tools/deps.sh all

deps-ci: deps-all geth npm-dapps ## the same, plus geth, nvcc and Rust for RISC-V; needs micromamba and Rust
	@tools/compilers.sh

deps-dist:
	@[ $(CUDA) != enabled ] || PATH=$$PATH:/usr/local/cuda/bin:build-tools/conda/bin command -v nvcc >/dev/null || { \
		echo "dist: the CUDA kernels need nvcc. Install CUDA's toolkit, or run tools/compilers.sh nvcc (needs micromamba)."; \
		echo "For a tarball that proves on the CPU only: make dist CUDA=disabled"; exit 69; } >&2
	@tools/deps.sh dist

anvil:
	@tools/npm.sh anvil . | sed '/ passed, /d; s/^SKIP /no /'

geth: ## geth, in build-tools/bin; needs Go or micromamba
	@tools/geth.sh

npm: ## forge, anvil, solc and a second EVM, as package-lock.json names them
	@rm -f node_modules/.package-lock.json && tools/npm.sh "development tools" .

npm-hardhat: ## Hardhat, as another local L1
	@tools/npm.sh Hardhat testnet/l1/hardhat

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

##@ Change the code

diagrams: ## draw docs/images/*.svg from their Graphviz sources
	@tools/deps.sh diagrams
	@for source in docs/images/*.dot; do dot -Tsvg -Gfontname=Helvetica -Gfontsize=12 -Gstyle=rounded -Gcolor=gray \
		-Granksep=0.3 -Nfontname=Helvetica -Nfontsize=12 -Nshape=box -Nstyle=rounded,filled -Nfillcolor='#e3e8fb' \
		-Efontname=Helvetica -Efontsize=11 -Earrowsize=0.7 $$source | tr '\n' ' ' >$${source%.dot}.svg; done

format: ## clang-format over every C file
	@git ls-files --cached --others --exclude-standard '*.c' '*.h' '*.cu' '*.cuh' | xargs -r clang-format -i

artifacts: deps-run ## after an edit of a contract: its bindings, and its code in settlement/compiled
	@tools/npm.sh "compiler of the contracts" . | sed '/ passed, /d; s/^SKIP /no /'
	@tools/bindings.py update
	@$(MAKE) --no-print-directory programs
	@python3 packaging/artifacts.py update $(BUILD)/tandem

keys: ## write the circuits' fixed roots after a change of machine or circuits, if `make checked` passes
	@$(MAKE) --no-print-directory checked ARGS=--for-keys || { echo "keys: none were written, since the check failed"; exit 1; }
	@meson compile -C $(BUILD) keys

##@ Check

test: ## every part of the product, and a network from deposit to claim: for each commit
	@$(RUNNER) --tier test

ci: ## .ci/run: also linters, sanitizers, contracts, networks and a real proof; needs micromamba
	@.ci/run

ci-rows:
	@$(RUNNER) --tier ci

release-check: deps-ci ## every row, with the campaigns at a tenth of their size; resumes
	@$(RUNNER) --resume $(CAMPAIGNS)

campaigns: deps-ci ## at full size, CAMPAIGNS="ROW…" or those of the parts that changed since the last release; resumes
	@$(RUNNER) --resume --full $(or $(CAMPAIGNS),--changed-since $(SINCE))

check-table: ## all rows with their last times; `make ROW` runs one, such as lint, contracts or main-job
	@$(RUNNER) --table $(CAMPAIGNS)

$(ROWS):
	@$(RUNNER) --full $@

# Also where CI is set, since these need the plain kernels.
release-check campaigns devices dist-job gpu gpu-kit gpu-emulated machine-code: export GPU_CODE = all

# One simulated network: seven validators, ten minutes.
sim: build
	$(BUILD)/tandem sim --seed $(SEED) --nodes 7 --minutes 10

dist-job: deps-dist
devices dist-job gpu gpu-check gpu-kit gpu-emulated machine-code: CUDA = enabled
gpu: gpu-kit ## test and measure a GPU (DEVICE=0) with `tandem prover check`; into build/gpu-report.txt
	@rm -f $(BUILD)/gpu-report.txt
	@$(BUILD)/kit/tandem-gpu-kit/bin/tandem prover check $(PARTS) --device $(DEVICE) --out $(BUILD)/gpu-report.txt $(ARGS)

bench: build ## figures of this machine; ARGS names some, such as prover-peers and node-table
	@meson test -C $(BUILD) --benchmark --verbose --num-processes 1 $(ARGS)

include tests/bench.mk

# `make bench` runs this and shows its table (docs/reference/benchmarks.md).  callgrind.sh counts instructions.
bench_figures = executable('bench_figures',
  'main.c', 'timing.c', 'network.c', 'core.c', 'signers.c', 'certificate.c', 'codec.c', 'base.c',
  dependencies: [consensus, base_host, version_dep])
benchmark('figures', bench_figures, timeout: 600)

bench_signatures = executable('bench_signatures', 'signatures.c', dependencies: base_host)
benchmark('signatures', bench_signatures)

bench_mempool = executable('bench_mempool', 'mempool.c', 'timing.c',
  dependencies: [node_mempool, version_dep])
benchmark('mempool', bench_mempool, timeout: 600)
# Writes to the disk under the build folder.
bench_storage = executable('bench_storage', 'storage.c', 'timing.c',
  dependencies: [storage, version_dep])
benchmark('storage', bench_storage, args: [meson.current_build_dir()], timeout: 600)

# The executor's.  The guest's figures need its images.
bench_executor = executable('bench_executor',
  'executor.c', 'executor_blocks.c', 'executor_evm.c', 'executor_guest.c', 'executor_ledger.c',
  'executor_peer.c', 'executor_precompiles.c', 'executor_token.c', 'executor_tree.c', 'guest_runs.c',
  'timing.c',
  '../executor/evm/world.c',
  dependencies: [chain_state, rv32, version_dep])
bench_guest_args = []
if guest_images.has_key('tandem-guest')
  bench_guest_args = ['--guest', guest_images['tandem-guest-soft'], guest_images['tandem-guest']]
endif
benchmark('executor', bench_executor, args: bench_guest_args, timeout: 600)
# Beside a second EVM, where `make npm` has installed one; says so and passes where not.
benchmark('executor-peer', find_program('python3'), timeout: 600, env: test_env,
  args: [files('peer.py'), bench_executor])
bench_interpreter = executable('bench_interpreter', 'interpreter.c', 'timing.c', '../../cli/devtools/world.c',
  export_dynamic: true, dependencies: [common_json, executor, version_dep, dependency('dl')])
bench_precompiles_peer = executable('bench_precompiles_peer', 'precompiles_peer.c', 'timing.c',
  dependencies: [executor, blst, version_dep, dependency('dl')])

# host.py links its own copies; this one shows that it compiles.
static_library('bench_pretend', 'pretend.c', dependencies: services_worker)

executable('guest_profile', 'guest_profile.c', dependencies: [chain_batch, prover])
if guest_images.has_key('tandem-guest')
  benchmark('prover-host', executable('bench_prover_host', 'prover_host.c',
    objects: bench_executor.extract_objects('guest_runs.c', 'executor_ledger.c', 'executor_token.c', 'timing.c',
      '../executor/evm/world.c'),
    dependencies: [services_worker, cli_devtools]), timeout: 600,
    args: [guest_images['tandem-guest'], guest_images['hello-guest-soft']])

  benchmark('planning', find_program('python3'), args: [files('planning.py'), tandem], timeout: 900, env: test_env,
    depends: guest_images['tandem-guest'])

  # Tandem's side of the table of peers, with the cores that a gas rate needs.
  bench_prover_machine = executable('bench_prover_machine', 'prover_machine.c', '../prover/run.c',
    '../executor/rv32/random.c',
    objects: bench_executor.extract_objects('executor_ledger.c', 'executor_token.c', 'timing.c',
      '../executor/evm/world.c'),
    dependencies: [chain_state, prover, version_dep])
  benchmark('prover-peers', find_program('python3'), timeout: 0, env: test_env,
    args: [files('prover_peers.py'), meson.project_build_root()],
    depends: [tandem, bench_prover_machine, guest_images['tandem-guest']])
endif

if libpq.found()
  benchmark('job-store', find_program('python3'), timeout: 600, env: test_env,
    args: [files('job_store.py'), executable('bench_job_store', 'job_store.c', dependencies: services_worker)])
endif

benchmark('prover', executable('bench_prover', 'prover.c', 'timing.c',
  dependencies: [prover, version_dep]), timeout: 600)
benchmark('prover-field', executable('bench_prover_field', 'prover_field.c', 'timing.c',
  dependencies: [prover, version_dep]), timeout: 120)
benchmark('prover-wrap', executable('bench_prover_wrap', 'prover_wrap.c', 'timing.c',
  dependencies: [prover, version_dep]), timeout: 600)
benchmark('prover-hashes', executable('bench_prover_hashes', 'prover_hashes.c', 'timing.c',
  dependencies: [prover, version_dep]), timeout: 120)

benchmark('envelope', executable('bench_envelope', 'envelope.c', 'timing.c', '../chain/envelope_bed.c',
  dependencies: [chain_envelope, version_dep]), timeout: 120)

# Two connected nodes over loopback.
benchmark('p2p', executable('bench_p2p', 'p2p.c', dependencies: [p2p, dependency('libevent_core')],
  include_directories: root), timeout: 120)

# Four validators as processes; writes to the disk under the build folder.
benchmark('node', find_program('python3'), timeout: 600, env: test_env,
  args: [files('node.py'), tandem, meson.current_build_dir()], depends: bench_signatures)
benchmark('l1', find_program('python3'), timeout: 900, env: test_env,
  args: [files('l1.py'), tandem, meson.current_build_dir()])
benchmark('sequencer', find_program('python3'), timeout: 300, env: test_env,
  args: [files('sequencer.py'), tandem, executable('bench_transfers', 'transfers.c', dependencies: testnet,
    link_args: '-Wl,--wrap=td_secp_sign'), meson.current_build_dir()])
benchmark('ordering', tandem, args: ['bench', 'ordering', '--dir', meson.current_build_dir()], timeout: 120)

benchmark('lookup', executable('bench_lookup', 'lookup.c', 'timing.c', '../node/lookup_bed.c',
  dependencies: [node_index, version_dep]), timeout: 600)
benchmark('address-index', executable('bench_address_index', 'address_index.c', 'timing.c', '../node/rpc_inline.c',
  '../chain/chain_bed.c', '../chain/genesis_of.c', dependencies: [node_rpc, chain_snapshot, common_http]), timeout: 300)

# A new node's way to the head of a state of a million leaves; writes to /tmp.
benchmark('snapshot', executable('bench_snapshot', 'snapshot.c', '../node/shell_bed.c',
  '../chain/genesis_of.c', dependencies: [node_shell, node_wallet], include_directories: root),
  timeout: 900)

# Blocks of transfers through the node's execution, by thread.
benchmark('execution', executable('bench_execution', 'execution.c', 'timing.c', '../chain/chain_bed.c',
  '../chain/genesis_of.c', dependencies: [chain_blocks, version_dep]), timeout: 300)

# Published data into a new database, under the build folder.
benchmark('rebuild', executable('bench_rebuild', 'rebuild.c', 'timing.c', '../l1/rebuild_bed.c',
  '../chain/genesis_of.c', dependencies: [l1_rebuild, version_dep]), args: [meson.current_build_dir()], timeout: 900)

# The state on disk, at a million accounts; its file stays in the build folder.
benchmark('state', executable('bench_state', 'state.c', 'file_cache.c', '../chain/aged_log.c', '../chain/to_log.c',
  dependencies: chain_blocks), args: [meson.current_build_dir() / 'state.db'], timeout: 900)

# Beside evmone, blst, anvil and libhotstuff, which its --help says how to supply.
benchmark('node-table', find_program('python3'), timeout: 3600, env: test_env,
  args: [files('node_table.py'), meson.project_build_root()], depends: [tandem, bench_interpreter, bench_precompiles_peer])

# The simulator's own figures.  One process each, so the speed is that of one core.
benchmark('simulator', tandem, timeout: 600, args: ['sim', '--seed', '1', '--nodes', '7', '--minutes', '30'])
benchmark('simulator-secp256k1', tandem, timeout: 600,
  args: ['sim', '--seed', '1', '--nodes', '7', '--minutes', '10', '--real-signatures'])
wan_file = vectors_dir / 'wan_six_regions.csv'
if fs.exists(wan_file)
  wan = ['sim', '--wan', wan_file, '--nodes', '100', '--block-interval', '0']
  benchmark('wan', tandem, timeout: 900, args: wan)
  benchmark('relay', executable('bench_relay', 'relay.c', '../node/relay_cut.c',
    dependencies: node_shards), args: [wan_file], timeout: 300)
  benchmark('wan-33-dead', tandem, timeout: 900, args: wan + ['--dead', '33', '--minutes', '10'])
endif

# A local network: its start, and with mock proofs a withdrawal, a deposit and a transfer between chains.
benchmark('testnet', find_program('python3'), args: [files('testnet.py'), tandem], depends: guest_default,
  timeout: 1200, env: test_env)


# A chain in memory: for `tandem exec block`, tests and benchmarks.
node_ledger_lib = static_library('node_ledger', 'exec/ledger.c', include_directories: root,
  dependencies: [executor, consensus, base_host])
node_ledger = declare_dependency(link_with: node_ledger_lib, include_directories: root,
  dependencies: [executor, consensus, base_host])

# What `tandem exec` does: Ethereum's test files against the executor.
jansson = dependency('jansson')
node_exec_lib = static_library('node_exec', 'exec/blockcheck.c', 'exec/blockfile.c', 'exec/json.c',
  'exec/sample.c', 'exec/statetest.c', 'exec/trace.c', 'exec/world.c', include_directories: root,
  dependencies: [node_ledger, jansson], c_args: fuzz_quiet_args)
node_exec = declare_dependency(link_with: node_exec_lib, include_directories: root,
  dependencies: [node_ledger, jansson])

# The genesis file.
node_genesis_lib = static_library('node_genesis', 'genesis/genesis.c', 'genesis/genesis_state.c',
  'genesis/genesis_write.c', include_directories: root, dependencies: [node_exec, consensus])
node_genesis = declare_dependency(link_with: node_genesis_lib, include_directories: root,
  dependencies: [node_exec, consensus])

# The chain: state and execution over the chain database.
node_chain_deps = [node_genesis, storage, rv32, dependency('threads')]
node_chain_lib = static_library('node_chain', 'chain/archive.c', 'chain/block_load.c', 'chain/chain.c',
  'chain/changes.c', 'chain/closed.c', 'chain/execute.c', 'chain/paranoid.c', 'chain/past.c', 'chain/past_file.c',
  'chain/payload.c', 'chain/record.c', 'chain/recover.c', 'chain/runs.c',
  include_directories: root, dependencies: node_chain_deps)
node_chain = declare_dependency(link_with: node_chain_lib, include_directories: root,
  dependencies: node_chain_deps)

# Configuration files and the options behind them.
node_config_lib = static_library('node_config', 'config/load.c', 'config/option_value.c',
  'config/options.c', 'config/suggest.c', 'config/toml.c', include_directories: root,
  dependencies: [base_host])
node_config = declare_dependency(link_with: node_config_lib, dependencies: [base_host])

# Encrypted key files.  libcrypto for PBKDF2 and AES; scrypt is libsodium's.
node_keys_deps = [base_host, jansson, dependency('libcrypto')]
node_keys_lib = static_library('node_keys', 'keys/keystore.c', 'keys/keystore_file.c',
  include_directories: root, dependencies: node_keys_deps)
node_keys = declare_dependency(link_with: node_keys_lib, dependencies: node_keys_deps)

# Transactions that wait for a block.
node_mempool_lib = static_library('node_mempool', 'mempool/account.c', 'mempool/hold.c',
  'mempool/index.c', 'mempool/mempool.c', 'mempool/order.c', 'mempool/take.c',
  include_directories: root, dependencies: [executor, base_host])
node_mempool = declare_dependency(link_with: node_mempool_lib, include_directories: root,
  dependencies: [executor, base_host])
# HTTP and WebSocket on libevent's bufferevents; libcrypto for the SHA-1 of a WebSocket's handshake.
node_http_deps = [base_host, dependency('libevent_core'), dependency('libcrypto')]
node_http_lib = static_library('node_http', 'rpc/http_conn.c', 'rpc/http_parse.c',
  'rpc/http_peers.c', 'rpc/server.c', 'rpc/ws.c', 'rpc/ws_frame.c', include_directories: root,
  dependencies: node_http_deps)
node_http = declare_dependency(link_with: node_http_lib, include_directories: root,
  dependencies: node_http_deps)
# JSON-RPC: methods over a running node.  node_http_reply and its kind are the server's.
node_rpc_deps = [node_ledger, node_mempool, node_genesis, jansson, version_dep,
  dependency('threads'), dependency('libevent_core')]
node_rpc_lib = static_library('node_rpc', 'rpc/arguments.c', 'rpc/call_trace.c', 'rpc/calls.c', 'rpc/filters.c',
  'rpc/format.c', 'rpc/load.c', 'rpc/logs.c', 'rpc/methods_call.c', 'rpc/methods_chain.c', 'rpc/methods_debug.c',
  'rpc/methods_fee.c', 'rpc/methods_filter.c', 'rpc/methods_node.c', 'rpc/methods_state.c',
  'rpc/methods_tandem.c', 'rpc/methods_tx.c', 'rpc/methods_txpool.c', 'rpc/params.c',
  'rpc/recover.c', 'rpc/replay.c', 'rpc/revert.c', 'rpc/rpc.c', 'rpc/scan.c', 'rpc/stage.c', 'rpc/state.c', 'rpc/step_trace.c',
  'rpc/batches.c', 'rpc/messages.c', 'rpc/text.c',
  'rpc/workers.c',
  include_directories: root, dependencies: node_rpc_deps)
node_rpc = declare_dependency(link_with: node_rpc_lib, dependencies: node_rpc_deps)

# Health, metrics and the dashboard, as texts.
node_ops_dashboard = custom_target('dashboard', input: 'ops/dashboard.html', output: 'dashboard.c',
  depend_files: 'ops/embed.py',
  command: [find_program('python3'), files('ops/embed.py'), '@INPUT@', 'node_ops_dashboard', '@OUTPUT@'])
node_ops_lib = static_library('node_ops', 'ops/fleet.c', 'ops/health.c', 'ops/histogram.c', 'ops/metrics.c',
  'ops/page.c', 'ops/status.c', 'ops/text.c', node_ops_dashboard, include_directories: root,
  dependencies: [consensus, executor])
node_ops = declare_dependency(link_with: node_ops_lib, include_directories: root,
  dependencies: [consensus, executor])

# Faults of a development network's nodes.
node_fault_lib = static_library('node_fault', 'fault/fault.c', include_directories: root,
  dependencies: [base_host, storage, dependency('libevent_core')])
node_fault = declare_dependency(link_with: node_fault_lib, include_directories: root,
  dependencies: [base_host, storage, dependency('libevent_core')])

# Shards of big frames.  ISA-L for the code: vector instructions by what the machine has.
node_relay_deps = [base_core, dependency('libisal')]
node_relay_lib = static_library('node_relay', 'relay/code.c', 'relay/relay.c', 'relay/tree.c',
  include_directories: root, dependencies: node_relay_deps)
node_relay = declare_dependency(link_with: node_relay_lib, include_directories: root,
  dependencies: node_relay_deps)

# The shell around the core: loop, threads, disk and peers.
node_shell_deps = [node_chain, node_fault, node_mempool, node_ops, node_relay, consensus, p2p, storage, dependency('libevent_core'),
  dependency('threads')]
node_shell_src = files('shell/building.c', 'shell/effects.c', 'shell/execution.c', 'shell/inbound.c', 'shell/l1_inputs.c', 'shell/mend.c',
  'shell/payloads.c', 'shell/persist.c', 'shell/relaying.c', 'shell/restore.c', 'shell/serving.c', 'shell/shell.c',
  'shell/signing.c', 'shell/snapshot.c', 'shell/snapshot_fetch.c', 'shell/space.c', 'shell/table.c', 'shell/thread.c', 'shell/transactions.c', 'snapshot/check.c', 'snapshot/file.c', 'snapshot/format.c', 'snapshot/led.c', 'snapshot/load.c',
  'snapshot/make.c')
node_shell_lib = static_library('node_shell', node_shell_src,
  include_directories: root, dependencies: node_shell_deps)
node_shell = declare_dependency(link_with: node_shell_lib, include_directories: root,
  dependencies: node_shell_deps)
# The shell again, with hooks that lie: sources of tandem-byz, of which `tandem` contains nothing.
node_byz_src = [node_shell_src, files('byz/bad_proof.c', 'byz/byz.c', 'byz/main.c', 'byz/twin.c')]
# A wallet's part: signed transfers, for the local network's load.
node_wallet_lib = static_library('node_wallet', 'wallet/transfer.c', include_directories: root,
  dependencies: [executor, base_host])
node_wallet = declare_dependency(link_with: node_wallet_lib, dependencies: [executor, base_host])

# What commands share, with `tandem testnet` too: options, the home folder, a small HTTP client.
node_home_deps = [node_config, node_keys, node_genesis, storage, p2p]
node_home_lib = static_library('node_home', 'cli/home.c', 'cli/http_client.c', 'cli/npm.c', 'cli/options.c',
  'cli/ports.c', 'cli/settling.c', include_directories: root, dependencies: node_home_deps)
node_home = declare_dependency(link_with: node_home_lib, dependencies: node_home_deps)

# Proofs of guest programs.
node_prove_lib = static_library('node_prove', 'prove/claim.c', 'prove/known.c', 'prove/prover.c', 'prove/recursion.c', include_directories: root,
  dependencies: [prover_cuda, prover, rv32])
node_prove = declare_dependency(link_with: node_prove_lib, include_directories: root,
  dependencies: [prover_cuda, prover, rv32])

# L1 as the configuration has it.
node_l1_deps = [l1, node_chain, node_home, node_ops]
node_l1_lib = static_library('node_l1', 'l1/calls.c', 'l1/client.c', 'l1/data.c', 'l1/page.c', 'l1/plan.c', 'l1/stake.c', 'l1/watch.c', include_directories: root,
  dependencies: node_l1_deps)
node_l1 = declare_dependency(link_with: node_l1_lib, include_directories: root,
  dependencies: node_l1_deps)

# The node as a program.
node_run_deps = [node_shell, node_l1, node_config, node_rpc, node_http, node_ops, version_dep]
node_run_lib = static_library('node_run', 'run/backend.c', 'run/l1.c', 'run/pages.c', 'run/run.c',
  include_directories: root,
  dependencies: node_run_deps)
node_run = declare_dependency(link_with: node_run_lib, dependencies: node_run_deps)

# The commands.  main.c hands over argc and argv; the root builds the binary, as it links testnet/.
node_cli_deps = [node_exec, node_home, node_l1, node_prove, node_run, rv32, storage]
node_cli_lib = static_library('node_cli', 'bench/ordering.c', 'bench/ordering_node.c', 'cli/ask.c', 'cli/bundle.c',
  'cli/prover_bench.c', 'cli/prover_bench_print.c', 'cli/prover_device.c',
  'cli/commands.c', 'cli/db.c', 'cli/doctor.c', 'cli/exec.c',
  'cli/exec_block.c', 'cli/exec_block_print.c', 'cli/exec_statetest.c', 'cli/guard.c',
  'cli/guard_file.c', 'cli/guest.c', 'cli/image.c', 'cli/init.c', 'cli/keys.c', 'cli/l1.c', 'cli/l1_build.c',
  'cli/l1_deploy.c', 'cli/l1_register.c', 'cli/l1_status.c', 'cli/prover.c',
  'cli/prover_final.c', 'cli/prover_fleet.c', 'cli/prover_programs.c', 'cli/prover_batch.c', 'cli/prover_post.c', 'cli/prover_jobs.c', 'cli/prover_outlook.c', 'cli/prover_security.c', 'cli/prover_take.c', 'cli/prover_work.c', 'cli/settle.c', 'cli/settle_calls.c', 'cli/settle_prove.c', 'cli/snapshot.c',
  'cli/settle_status.c', 'cli/start.c', 'cli/status.c', 'cli/tar.c',
  'cli/top.c', 'cli/top_frame.c', 'cli/validator.c', 'cli/validator_send.c', 'cli/validator_stake.c', include_directories: root,
  dependencies: [version_dep, node_cli_deps])
node_cli = declare_dependency(link_with: node_cli_lib, include_directories: root,
  dependencies: node_cli_deps)

install_man('../docs/tandem.1')

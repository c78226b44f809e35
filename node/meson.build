subdir('exec')
subdir('genesis')
subdir('chain')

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

subdir('mempool')
subdir('rpc')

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

subdir('shell')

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

subdir('prove')
subdir('l1')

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
  'cli/guard_file.c', 'cli/guest.c', 'cli/image.c', 'cli/init.c', 'cli/keys.c', node_l1_commands_src,
  'cli/prover.c',
  'cli/prover_final.c', 'cli/prover_fleet.c', 'cli/prover_programs.c', 'cli/prover_batch.c', 'cli/prover_post.c', 'cli/prover_jobs.c', 'cli/prover_old.c', 'cli/prover_outlook.c', 'cli/prover_security.c', 'cli/prover_take.c', 'cli/prover_work.c', 'cli/settle.c', 'cli/settle_calls.c', 'cli/settle_plan.c', 'cli/settle_prove.c', 'cli/snapshot.c',
  'cli/settle_status.c', 'cli/start.c', 'cli/status.c', 'cli/tar.c',
  'cli/top.c', 'cli/top_frame.c', 'cli/validator.c', 'cli/validator_send.c', 'cli/validator_stake.c', include_directories: root,
  dependencies: [version_dep, node_cli_deps])
node_cli = declare_dependency(link_with: node_cli_lib, include_directories: root,
  dependencies: node_cli_deps)

install_man('../docs/tandem.1')

# The commands.  main.c hands over argc and argv; the root builds the binary, as it links testnet/.
node_cli_deps = [node_bridge, node_devtools, node_doctor, node_found, node_governance, node_home, node_l1, node_run, node_settle, node_signer_daemon, node_worker, version_dep]
node_cli_lib = static_library('node_cli',
  'ask.c', 'bridge.c', 'bundle.c', 'commands.c', 'db.c', 'genesis.c', 'governance.c', 'guard.c', 'init.c',
  'keys.c', 'l1.c', 'l1_build.c', 'l1_deploy.c', 'l1_register.c', 'l1_status.c', 'l1_upgrade.c', 'l1_verify.c',
  'prover.c', 'prover_bench.c', 'prover_bench_print.c', 'prover_final.c', 'prover_post.c',
  'prover_security.c', 'rebuild.c',
  'services.c', 'settle.c', 'signer.c', 'snapshot.c', 'start.c', 'status.c', 'tar.c', 'top.c', 'top_frame.c', 'validator.c',
  'validator_send.c', 'validator_stake.c', 'validator_era.c', 'escape.c', 'chain.c', 'relay.c',
  include_directories: root, dependencies: node_cli_deps)
node_cli = declare_dependency(link_with: node_cli_lib, include_directories: root, dependencies: node_cli_deps)

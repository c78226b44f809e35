# A wallet's part: signed transfers, for the local network's load.
node_wallet_lib = static_library('node_wallet', 'wallet/transfer.c', include_directories: root,
  dependencies: [executor, base_host])
node_wallet = declare_dependency(link_with: node_wallet_lib, dependencies: [executor, base_host])

# The shell again, with hooks that lie: sources of tandem-byz, of which `tandem` contains nothing.
testnet_byz_src = [node_shell_src, files('byz/bad_proof.c', 'byz/byz.c', 'byz/forge.c', 'byz/main.c', 'byz/twin.c')]

# A local network of real processes: `tandem testnet`.
testnet_deps = [cli_found, common_fault, home, common_http, l1_deploy, node_wallet, sim_supervisor, jansson,
  version_dep, dependency('libevent_core'), dependency('threads')]
testnet_lib = static_library('testnet', 'abuse.c', 'accounts.c', 'backing.c', 'chains.c', 'committee.c', 'control.c',
  'daemons.c', 'fault.c', 'fault_apply.c', 'fault_command.c', 'fault_machine.c', 'restart.c', 'scenario_balances.c',
  'scenario_daemons.c', 'scenario_money.c', 'scenario_network.c', 'scenario_signatures.c', 'scenario_user.c',
  'signers.c', 'fault_services.c', 'filler.c', 'folder.c', 'gateway.c', 'gateway_endpoint.c', 'gateway_errors.c',
  'gateway_rules.c', 'gateway_sending.c', 'genesis.c', 'l1_node.c', 'l1_profile.c',
  'launch.c', 'links.c', 'live.c', 'load.c', 'make.c', 'mock.c', 'network.c', 'ports.c',
  'predeploys.c', 'process.c', 'report.c', 'rpc.c', 'scenario.c', 'scenario_check.c', 'scenario_endpoint.c',
  'scenario_command.c', 'scenario_keeper.c', 'scenario_l1.c', 'scenario_run.c',
  'scenario_watch.c', 'services.c', 'status.c', 'testnet.c',
  'up.c', 'up_children.c', 'up_live.c', 'up_options.c', 'up_wait.c',
  'virtual/diff_command.c', 'virtual/generate.c', 'virtual/rollup_command.c', 'virtual/run_command.c',
  'virtual/scenario.c', 'virtual/shrink.c', 'virtual/trial.c', 'virtual/virtual.c',
  include_directories: root, dependencies: testnet_deps,
  c_args: [command_args, '-DTD_PCH="testnet/network.h"'], c_pch: pch)
testnet = declare_dependency(link_with: testnet_lib, dependencies: testnet_deps)

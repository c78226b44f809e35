# A wallet's part: signed transfers, for the local network's load.
node_wallet_lib = static_library('node_wallet', 'wallet/transfer.c', include_directories: root,
  dependencies: [executor, base_host])
node_wallet = declare_dependency(link_with: node_wallet_lib, dependencies: [executor, base_host])

# The shell again, with hooks that lie: sources of tandem-byz, of which `tandem` contains nothing.
testnet_byz_src = [node_shell_src, files('byz/bad_proof.c', 'byz/byz.c', 'byz/forge.c', 'byz/main.c', 'byz/twin.c')]

subdir('virtual') # sim_preloaded, sim_supervisor

# A local network of real processes: `tandem testnet`.
testnet_deps = [cli_found, common_fault, home, common_http, l1_deploy, node_wallet, sim_supervisor, jansson,
  version_dep, dependency('libevent_core'), dependency('threads')]
testnet_lib = static_library('testnet',
  'testnet.c',
  'commands/control.c', 'commands/load.c', 'commands/report.c', 'commands/status.c', 'commands/up.c',
  'commands/up_children.c', 'commands/up_live.c', 'commands/up_options.c', 'commands/up_wait.c',
  'faults/abuse.c', 'faults/fault.c', 'faults/fault_apply.c', 'faults/fault_command.c', 'faults/fault_machine.c',
  'faults/fault_services.c', 'faults/links.c', 'faults/mistakes.c',
  'gateway/gateway.c', 'gateway/gateway_endpoint.c', 'gateway/gateway_errors.c', 'gateway/gateway_rules.c',
  'gateway/gateway_sending.c',
  'l1/backing.c', 'l1/door.c', 'l1/l1_node.c', 'l1/l1_profile.c', 'l1/mock.c', 'l1/resume.c',
  'network/accounts.c', 'network/daemons.c', 'network/folder.c', 'network/genesis.c', 'network/live.c',
  'network/make.c', 'network/network.c', 'network/ports.c', 'network/predeploys.c', 'network/process.c',
  'network/restart.c', 'network/rpc.c',
  'runner/junit.c', 'runner/scenario.c', 'runner/scenario_answers.c', 'runner/scenario_health.c',
  'runner/scenario_balances.c', 'runner/scenario_check.c', 'runner/scenario_committee.c',
  'runner/scenario_clients.c', 'runner/scenario_command.c', 'runner/scenario_daemons.c', 'runner/scenario_endpoint.c',
  'runner/scenario_faults.c', 'runner/scenario_keeper.c', 'runner/scenario_l1.c', 'runner/scenario_money.c',
  'runner/scenario_network.c', 'runner/scenario_proxy.c', 'runner/scenario_proxy_ws.c', 'runner/scenario_reached.c',
  'runner/scenario_report.c', 'runner/scenario_run.c', 'runner/scenario_signatures.c', 'runner/scenario_user.c',
  'runner/scenario_stake.c', 'runner/scenario_watch.c',
  'services/chains.c', 'services/committee.c', 'services/filler.c', 'services/launch.c', 'services/services.c',
  'services/signers.c',
  'virtual/diff_command.c', 'virtual/run_command.c', 'virtual/scenario.c', 'virtual/virtual.c',
  'virtual/swarm/coverage.c', 'virtual/swarm/draft.c', 'virtual/swarm/generate.c', 'virtual/swarm/generate_clients.c',
  'virtual/swarm/generate_faults.c', 'virtual/swarm/generate_rare.c', 'virtual/swarm/generate_spells.c',
  'virtual/swarm/rollup_command.c', 'virtual/swarm/search.c', 'virtual/swarm/shrink.c', 'virtual/swarm/swarm.c',
  'virtual/swarm/generate_routine.c', 'virtual/swarm/generate_stake.c', 'virtual/swarm/team.c', 'virtual/swarm/trial.c',
  include_directories: root, dependencies: testnet_deps,
  c_args: [command_args, '-DTD_PCH="testnet/network/network.h"', embed_args],
  c_pch: pch)
testnet = declare_dependency(link_with: testnet_lib, dependencies: testnet_deps)

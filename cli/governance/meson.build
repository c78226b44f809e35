# `tandem council`, `tandem gov` and `tandem rewards`.
cli_governance_deps = [cli_bridge, cli_deploy, cli_verify, l1_data, services_attest]
cli_governance_lib = static_library('cli_governance',
  'command.c', 'contracts.c', 'council.c', 'effects.c', 'operations.c', 'proposal.c', 'registry.c', 'repair.c',
  'fund.c', 'rewards.c', 'run.c', 'schedule.c', 'tee.c', 'versions.c',
  include_directories: root, dependencies: cli_governance_deps,
  c_args: [command_args, '-DTD_PCH="cli/governance/governance_internal.h"'], c_pch: pch)
cli_governance = declare_dependency(link_with: cli_governance_lib, dependencies: cli_governance_deps)

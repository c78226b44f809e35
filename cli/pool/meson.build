# `tandem pool`.
cli_pool_deps = [cli_bridge, cli_validator]
cli_pool_lib = static_library('cli_pool',
  'claim.c', 'command.c', 'deposit.c', 'operator.c', 'redeem.c', 'show.c', 'state.c', 'steps.c',
  include_directories: root, dependencies: cli_pool_deps,
  c_args: [command_args, '-DTD_PCH="cli/pool/pool_internal.h"'], c_pch: pch)
cli_pool = declare_dependency(link_with: cli_pool_lib, dependencies: cli_pool_deps)

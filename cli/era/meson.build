# What operators sign to begin a new era.
cli_era_deps = [l1_era, l1_format, node_signer, services_signer]
cli_era_lib = static_library('cli_era',
  'endorsement.c', 'eviction.c', 'halt.c', 'restart.c', 'signatures.c',
  include_directories: root, dependencies: cli_era_deps, c_args: command_args)
cli_era = declare_dependency(link_with: cli_era_lib, dependencies: cli_era_deps)

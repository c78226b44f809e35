# Founding a chain and making a home for it.
cli_found_deps = [l1_deploy, l1_era]
cli_found_lib = static_library('cli_found',
  'check.c', 'draft.c', 'draft_new.c', 'from_l1.c', 'genesis.c', 'init.c', 'init_genesis.c', 'init_keys.c',
  'registration.c', 'settings.c', 'sizing.c',
  include_directories: root, dependencies: cli_found_deps, c_args: command_args)
cli_found = declare_dependency(link_with: cli_found_lib, dependencies: cli_found_deps)

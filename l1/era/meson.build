# Following L1 into a new era.
l1_era_deps = [chain_snapshot, l1_rebuild]
l1_era_lib = static_library('l1_era',
  'copy.c', 'database.c', 'home.c', 'source.c', 'swap.c', 'unproven.c',
  include_directories: root, dependencies: l1_era_deps, c_args: command_args)
l1_era = declare_dependency(link_with: l1_era_lib, dependencies: l1_era_deps)

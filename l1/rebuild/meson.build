# A chain database from L1 alone.
l1_rebuild_deps = [chain_blocks, l1_data]
l1_rebuild_lib = static_library('l1_rebuild',
  'escape.c', 'keeper.c', 'off_chain.c', 'position.c', 'published.c', 'rebuild.c', 'snapshot.c', 'source.c',
  include_directories: root, dependencies: l1_rebuild_deps,
  c_args: [glue_args, '-DTD_PCH="l1/rebuild/rebuild_internal.h"'], c_pch: pch)
l1_rebuild = declare_dependency(link_with: l1_rebuild_lib, dependencies: l1_rebuild_deps)

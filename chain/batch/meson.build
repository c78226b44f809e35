# Closed batches on disk, in data/l1.
chain_batch_deps = [chain_state, common_json]
chain_batch_lib = static_library('chain_batch',
  'archive.c', 'archive_blocks.c', 'claims.c', 'closed.c', 'due.c', 'evictions.c', 'lag.c', 'mark.c', 'runs.c',
  'settling.c', 'legacy/cursor.c',
  include_directories: root, dependencies: chain_batch_deps, c_args: glue_args)
chain_batch = declare_dependency(link_with: chain_batch_lib, dependencies: chain_batch_deps)

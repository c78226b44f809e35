# Closed batches on disk, in data/l1.
node_batch_deps = [node_json, node_ledger, storage]
node_batch_lib = static_library('node_batch',
  'archive.c', 'archive_blocks.c', 'closed.c', 'evictions.c', 'runs.c', 'settling.c',
  include_directories: root, dependencies: node_batch_deps)
node_batch = declare_dependency(link_with: node_batch_lib, include_directories: root, dependencies: node_batch_deps)

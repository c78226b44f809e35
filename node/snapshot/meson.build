# Snapshots of the state: format, making, checking, loading; and pruning of what they make needless.
node_snapshot_deps = [node_chain, consensus, storage]
node_snapshot_lib = static_library('node_snapshot',
  'check.c', 'file.c', 'format.c', 'led.c', 'load.c', 'make.c', 'origin.c', 'prune.c', 'sets.c',
  include_directories: root, dependencies: node_snapshot_deps)
node_snapshot = declare_dependency(link_with: node_snapshot_lib, include_directories: root, dependencies: node_snapshot_deps)

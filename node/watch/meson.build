# The L1 watcher: deposits, validator sets and the progress of settlement.
node_watch_deps = [l1_deploy, node_ops]
node_watch_lib = static_library('node_watch',
  'op_hashes.c', 'page.c', 'position.c', 'standing.c', 'watch.c', 'watch_contracts.c', 'watch_era.c', 'watch_inbox.c',
  'watch_progress.c', 'watch_proofs.c', 'watch_report.c',
  include_directories: root, dependencies: node_watch_deps,
  c_args: [command_args, '-DTD_PCH="node/watch/watch_internal.h"'], c_pch: pch)
node_watch = declare_dependency(link_with: node_watch_lib, dependencies: node_watch_deps)

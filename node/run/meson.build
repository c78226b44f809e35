# The node as a program.
node_run_deps = [home, l1_era, node_payer, node_rpc, node_watch, version_dep]
node_run_lib = static_library('node_run',
  'abis.c', 'backend.c', 'claims.c', 'earnings.c', 'eras.c', 'l1.c', 'latency.c', 'mempool.c', 'page_files.c',
  'pages.c', 'peers.c', 'portal.c', 'run.c', 'threads.c',
  include_directories: root, dependencies: node_run_deps,
  c_args: [glue_args, '-DTD_PCH="node/run/run_internal.h"'], c_pch: pch)
node_run = declare_dependency(link_with: node_run_lib, dependencies: node_run_deps)

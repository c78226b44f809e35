# The node as a program.
node_run_deps = [node_era, node_shell, node_l1, node_config, node_home, node_rpc, node_http, node_ops, version_dep]
node_run_lib = static_library('node_run',
  'backend.c', 'eras.c', 'l1.c', 'latency.c', 'mempool.c', 'pages.c', 'peers.c', 'run.c',
  include_directories: root, dependencies: node_run_deps)
node_run = declare_dependency(link_with: node_run_lib, include_directories: root, dependencies: node_run_deps)

# Ethereum's test files and block files against the executor.
node_exec_deps = [node_json, node_ledger]
node_exec_lib = static_library('node_exec',
  'blockcheck.c', 'blockfile.c', 'sample.c', 'statetest.c', 'trace.c', 'world.c',
  include_directories: root, dependencies: node_exec_deps, c_args: fuzz_quiet_args)
node_exec = declare_dependency(link_with: node_exec_lib, include_directories: root, dependencies: node_exec_deps)

# Commands for developers: `tandem exec`, `tandem guest`, `tandem bench`.
node_devtools_deps = [node_exec, node_home, node_shell, rv32, version_dep]
node_devtools_lib = static_library('node_devtools',
  'exec.c', 'exec_block.c', 'exec_block_print.c', 'exec_statetest.c', 'guest.c',
  'ordering.c', 'ordering_client.c', 'ordering_node.c', 'ordering_pool.c',
  include_directories: root, dependencies: node_devtools_deps)
node_devtools = declare_dependency(link_with: node_devtools_lib, include_directories: root,
  dependencies: node_devtools_deps)

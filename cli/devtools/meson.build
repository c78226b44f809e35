# Commands for developers: `tandem exec`, `tandem guest`, `tandem bench`.
cli_devtools_deps = [node_rpc, node_shell]
cli_devtools_commands = static_library('cli_devtools_commands',
  'exec.c', 'exec_block_print.c', 'guest.c', 'program.c', 'program_pack.c', 'program_try.c', 'sample.c',
  'idl.c', 'idl_c.c', 'idl_rust.c', 'idl_solidity.c',
  include_directories: root, dependencies: cli_devtools_deps, c_args: [fuzz_quiet_args, command_args])
cli_devtools_lib = static_library('cli_devtools',
  'blockcheck.c', 'blockfile.c', 'exec_block.c', 'exec_statetest.c', 'ordering.c', 'ordering_client.c',
  'ordering_node.c', 'ordering_pool.c', 'statetest.c', 'trace.c', 'world.c',
  objects: cli_devtools_commands.extract_all_objects(recursive: false),
  include_directories: root, dependencies: cli_devtools_deps, c_args: [fuzz_quiet_args, glue_args])
cli_devtools = declare_dependency(link_with: cli_devtools_lib, dependencies: cli_devtools_deps)

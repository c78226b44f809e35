# Amounts, times and a node's JSON, as commands and daemons read and show them.
l1_format_deps = [l1_calls]
l1_format_lib = static_library('l1_format',
  'funds.c', 'message.c', 'values.c', 'when.c',
  include_directories: root, dependencies: l1_format_deps, c_args: command_args)
l1_format = declare_dependency(link_with: l1_format_lib, dependencies: l1_format_deps)

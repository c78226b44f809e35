# `tandem status`, `tandem top` and `tandem debug`: a running node seen from outside.
cli_monitor_deps = [cli_doctor, version_dep]
cli_monitor_lib = static_library('cli_monitor',
  'ask.c', 'bundle.c', 'status.c', 'tar.c', 'top.c', 'top_frame.c',
  include_directories: root, dependencies: cli_monitor_deps, c_args: command_args)
cli_monitor = declare_dependency(link_with: cli_monitor_lib, dependencies: cli_monitor_deps)

# One run of a command that acts on a chain's contracts.
cli_session_deps = [services_txmgr]
cli_session_lib = static_library('cli_session',
  'due.c', 'report.c', 'send.c', 'session.c', 'unsigned.c', 'written.c',
  include_directories: root, dependencies: cli_session_deps, c_args: command_args)
cli_session = declare_dependency(link_with: cli_session_lib, dependencies: cli_session_deps)

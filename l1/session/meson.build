# Connecting to L1 and sending transactions, for every command and daemon.
l1_session_deps = [home, l1_calls]
l1_session_lib = static_library('l1_session',
  'client.c', 'funds.c', 'message.c', 'report.c', 'send.c', 'session.c', 'txmgr.c', 'unsigned.c', 'waiting.c', 'when.c',
  include_directories: root, dependencies: l1_session_deps, c_args: command_args)
l1_session = declare_dependency(link_with: l1_session_lib, dependencies: l1_session_deps)

# The transaction manager, through which every command and daemon sends.
services_txmgr_deps = [l1_format]
services_txmgr_lib = static_library('services_txmgr',
  'txmgr.c',
  include_directories: root, dependencies: services_txmgr_deps, c_args: command_args)
services_txmgr = declare_dependency(link_with: services_txmgr_lib, dependencies: services_txmgr_deps)

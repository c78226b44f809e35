# What the daemons share that send from one account on L1 and on several chains.
services_multichain_deps = [common_http, services_txmgr]
services_multichain_lib = static_library('services_multichain', 'layer.c', 'multichain.c', 'ops.c',
  include_directories: root, dependencies: services_multichain_deps, c_args: command_args)
services_multichain = declare_dependency(link_with: services_multichain_lib, dependencies: services_multichain_deps)

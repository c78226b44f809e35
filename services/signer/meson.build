# `tandem signer`: holds a validator key.
services_signer_deps = [l1_deploy, node_signer]
services_signer_lib = static_library('services_signer',
  'daemon.c', 'keeper.c', 'server.c',
  include_directories: root, dependencies: services_signer_deps, c_args: command_args)
services_signer = declare_dependency(link_with: services_signer_lib, dependencies: services_signer_deps)

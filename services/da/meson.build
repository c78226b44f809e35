# A validium's data committee: a member, and collecting the members' signatures.
services_da_deps = [common_http, l1_era]
services_da_lib = static_library('services_da',
  'collect.c', 'daemon.c', 'member.c', 'replica.c', 'server.c', 'snapshot.c', 'store.c', 'wire.c',
  include_directories: root, dependencies: services_da_deps, c_args: command_args)
services_da = declare_dependency(link_with: services_da_lib, dependencies: services_da_deps)

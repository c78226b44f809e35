# `tandem relay`: delivers transfers between chains.
services_relayer_deps = [l1_loss, services_multichain]
services_relayer_lib = static_library('services_relayer',
  'relayer.c', 'relayer_calls.c', 'relayer_deliver.c', 'relayer_l1.c', 'relayer_metrics.c', 'relayer_scan.c',
  include_directories: root, dependencies: services_relayer_deps, c_args: command_args)
services_relayer = declare_dependency(link_with: services_relayer_lib, dependencies: services_relayer_deps)

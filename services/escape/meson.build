# Escape batches: making and proving one, and `tandem escape`.
services_escape_deps = [l1_era, l1_loss, services_txmgr, services_worker]
services_escape_lib = static_library('services_escape',
  'batch.c', 'beneficiary.c', 'escape.c', 'proof.c', 'stage.c',
  include_directories: root, dependencies: services_escape_deps, c_args: command_args)
services_escape = declare_dependency(link_with: services_escape_lib, dependencies: services_escape_deps)

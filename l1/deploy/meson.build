# Plans of a deployment or an upgrade, and what is deployed already.
l1_deploy_deps = [l1_calls, chain_batch, meson.get_compiler('c').find_library('m')]
l1_deploy_lib = static_library('l1_deploy',
  'artifact.c', 'bill.c', 'factory.c', 'genesis_file.c', 'governance.c', 'hub.c', 'migration.c', 'origin.c',
  'pending.c', 'plan.c', 'plan_chain.c', 'plan_contracts.c', 'plan_steps.c', 'release.c', 'released.c',
  'legacy/outdated.c',
  include_directories: root, dependencies: l1_deploy_deps,
  c_args: [command_args, '-DTD_PCH="l1/deploy/release.h"'], c_pch: pch)
l1_deploy = declare_dependency(link_with: l1_deploy_lib, dependencies: l1_deploy_deps)

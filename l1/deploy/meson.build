# Deployment and upgrade of the contracts.
l1_deploy_deps = [l1_session]
l1_deploy_lib = static_library('l1_deploy',
  'artifact.c', 'deploy.c', 'equip.c', 'factory.c', 'genesis_file.c', 'governance.c', 'hub.c', 'idle_cost.c',
  'migration.c', 'origin.c', 'pending.c', 'plan.c', 'plan_chain.c', 'plan_contracts.c', 'plan_steps.c', 'quote.c', 'release.c',
  'upgrade.c', 'upgrade_next.c', 'upgrade_pending.c', 'upgrade_proofs.c',
  'legacy/first_release.c', 'legacy/outdated.c', 'released.c', 'legacy/succession.c', 'legacy/table.c',
  'legacy/version_1.c',
  include_directories: root, dependencies: l1_deploy_deps,
  c_args: [command_args, '-DTD_PCH="l1/deploy/release.h"'], c_pch: pch)
l1_deploy = declare_dependency(link_with: l1_deploy_lib, dependencies: l1_deploy_deps)

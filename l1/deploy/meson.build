# Deployment and upgrade of the contracts.
l1_deploy_deps = [l1_session]
l1_deploy_lib = static_library('l1_deploy',
  'artifact.c', 'deploy.c', 'factory.c', 'genesis_file.c', 'governance.c', 'hub.c', 'migration.c', 'outdated.c',
  'pending.c', 'plan.c', 'plan_chain.c', 'plan_contracts.c', 'plan_steps.c', 'quote.c', 'release.c', 'upgrade.c',
  'upgrade_governance.c', 'upgrade_next.c', 'upgrade_proofs.c', 'idle_cost.c',
  include_directories: root, dependencies: l1_deploy_deps)
l1_deploy = declare_dependency(link_with: l1_deploy_lib, dependencies: l1_deploy_deps)

# Sending a deployment or an upgrade of the contracts.
cli_deploy_deps = [cli_session, l1_deploy]
cli_deploy_lib = static_library('cli_deploy',
  'choices.c', 'deploy.c', 'equip.c', 'quote.c', 'upgrade.c', 'upgrade_next.c', 'upgrade_pending.c', 'upgrade_proofs.c',
  'legacy/first_release.c', 'legacy/succession.c', 'legacy/table.c', 'legacy/version_1.c',
  include_directories: root, dependencies: cli_deploy_deps,
  c_args: [command_args, '-DTD_PCH="l1/deploy/release.h"'], c_pch: pch)
cli_deploy = declare_dependency(link_with: cli_deploy_lib, dependencies: cli_deploy_deps)

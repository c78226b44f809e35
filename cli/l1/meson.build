# `tandem l1` and `tandem chain`.
cli_l1_deps = [cli_deploy, cli_found, cli_prover, cli_verify, l1_loss]
cli_l1_lib = static_library('cli_l1',
  'chain.c', 'l1.c', 'l1_build.c', 'l1_choices.c', 'l1_deploy.c', 'l1_proofs.c', 'l1_recipients.c', 'l1_register.c',
  'l1_status.c', 'l1_upgrade.c', 'l1_verify.c',
  include_directories: root, dependencies: cli_l1_deps,
  c_args: [command_args, '-DTD_PCH="cli/l1/subcommands.h"'], c_pch: pch)
cli_l1 = declare_dependency(link_with: cli_l1_lib, dependencies: cli_l1_deps)

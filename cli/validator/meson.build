# `tandem validator`.
cli_validator_deps = [cli_era, cli_l1, cli_monitor]
cli_validator_lib = static_library('cli_validator',
  'validator.c', 'validator_commits.c', 'validator_committer.c', 'validator_era.c', 'validator_list.c',
  'validator_plan.c', 'validator_pool.c', 'validator_reduce.c', 'validator_report.c', 'validator_send.c',
  'validator_slash.c', 'validator_stake.c', 'validator_steps.c', 'validator_written.c',
  include_directories: root, dependencies: cli_validator_deps,
  c_args: [command_args, '-DTD_PCH="cli/validator/validator_internal.h"'], c_pch: pch)
cli_validator = declare_dependency(link_with: cli_validator_lib, dependencies: cli_validator_deps)

# Checks of a deployment and of L1 endpoints.
cli_verify_deps = [l1_deploy, services_attest, services_worker]
cli_verify_lib = static_library('cli_verify',
  'keys.c', 'probe.c', 'verify.c', 'verify_code.c', 'verify_factory.c', 'verify_history.c', 'verify_origins.c',
  'verify_print.c', 'verify_rewards.c', 'verify_stage.c', 'verify_tee.c', 'verify_wrap.c', 'legacy/releases.c',
  include_directories: root, dependencies: [cli_verify_deps, version_dep],
  c_args: [command_args, '-DTD_PCH="cli/verify/verify_internal.h"'], c_pch: pch)
cli_verify = declare_dependency(link_with: cli_verify_lib, dependencies: cli_verify_deps)

# `tandem bridge` and `tandem force`: a user's way in, across and out.
cli_bridge_deps = [chain_twin, cli_session, common_http, l1_deploy, l1_loss]
cli_bridge_lib = static_library('cli_bridge',
  'asset.c', 'claim.c', 'command.c', 'deliver.c', 'deposit.c', 'force.c', 'layers.c', 'lockbox.c', 'mirror.c',
  'offers.c', 'order.c', 'outcome.c', 'recipient.c', 'refund.c', 'request.c', 'run.c', 'sent.c', 'transfer.c',
  'volition.c', 'withdraw.c',
  include_directories: root, dependencies: cli_bridge_deps,
  c_args: [command_args, '-DTD_PCH="cli/bridge/bridge_internal.h"'], c_pch: pch)
cli_bridge = declare_dependency(link_with: cli_bridge_lib, dependencies: cli_bridge_deps)

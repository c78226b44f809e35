# The shell around the core: loop, threads, disk and peers.
node_shell_deps = [chain_envelope, chain_snapshot, common_fault, node_mempool, node_ops, node_signer]
# What runs for each message or transaction.
node_shell_hot_src = files(
  'booking.c', 'building.c', 'effects.c', 'gossip.c', 'inbound.c', 'intake.c', 'inversions.c', 'payloads.c',
  'persist.c', 'slots.c', 'table.c', 'thread.c', 'transactions.c')
node_shell_glue_src = files(
  'absence.c', 'backlog.c', 'backlog_tip.c', 'batch_end.c', 'catchup.c', 'clock.c', 'control.c', 'durability.c',
  'early.c', 'era.c', 'execution.c',
  'form.c', 'key_list.c', 'l1_inputs.c', 'mend.c', 'opening.c', 'pacing.c', 'prune.c', 'relaying.c', 'remote.c',
  'restore.c', 'serving.c', 'shell.c', 'signing.c', 'snapshot.c', 'snapshot_fetch.c', 'snapshot_l1.c', 'sole.c',
  'space.c', 'upgrade.c', 'yield.c', 'legacy/sets_walk.c')
node_shell_src = node_shell_hot_src + node_shell_glue_src
node_shell_args = '-DTD_PCH="node/shell/shell_internal.h"'
node_shell_glue = static_library('node_shell_glue', node_shell_glue_src,
  include_directories: root, dependencies: node_shell_deps, c_args: [node_shell_args, glue_args], c_pch: pch)
node_shell_lib = static_library('node_shell', node_shell_hot_src,
  objects: node_shell_glue.extract_all_objects(recursive: false),
  include_directories: root, dependencies: node_shell_deps, c_args: node_shell_args, c_pch: pch)
node_shell = declare_dependency(link_with: node_shell_lib, dependencies: node_shell_deps)

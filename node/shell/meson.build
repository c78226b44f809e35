# The shell around the core: loop, threads, disk and peers.
node_shell_deps = [chain_envelope, chain_snapshot, common_fault, node_mempool, node_ops, node_signer]
node_shell_src = files('absence.c', 'backlog.c', 'backlog_tip.c', 'booking.c', 'building.c', 'catchup.c', 'clock.c',
  'control.c', 'early.c',
  'effects.c', 'era.c', 'execution.c', 'form.c', 'gossip.c', 'inbound.c', 'intake.c', 'inversions.c', 'key_list.c', 'l1_inputs.c',
  'mend.c', 'opening.c', 'pacing.c', 'payloads.c', 'persist.c', 'prune.c', 'relaying.c', 'remote.c', 'restore.c',
  'serving.c', 'shell.c', 'signing.c', 'slots.c', 'snapshot.c', 'snapshot_fetch.c', 'snapshot_l1.c', 'sole.c',
  'space.c', 'table.c',
  'thread.c', 'transactions.c', 'upgrade.c', 'legacy/sets_walk.c')
node_shell_lib = static_library('node_shell',
  node_shell_src,
  include_directories: root, dependencies: node_shell_deps)
node_shell = declare_dependency(link_with: node_shell_lib, dependencies: node_shell_deps)

# The shell around the core: loop, threads, disk and peers.
node_shell_deps = [node_chain, node_fault, node_mempool, node_ops, node_relay, node_signer, node_snapshot, consensus, p2p, storage,
  dependency('libevent_core'), dependency('threads')]
node_shell_src = files(
  'absence.c', 'era.c',
  'early.c', 'inversions.c', 'pacing.c', 'sole.c',
  'backlog.c', 'booking.c', 'building.c', 'effects.c', 'execution.c', 'gossip.c', 'inbound.c', 'l1_inputs.c', 'mend.c',
  'payloads.c', 'persist.c', 'prune.c', 'relaying.c', 'remote.c', 'restore.c', 'serving.c', 'shell.c', 'signing.c',
  'slots.c', 'snapshot.c', 'snapshot_l1.c',
  'snapshot_fetch.c', 'space.c', 'table.c', 'thread.c', 'transactions.c', 'upgrade.c',
)
node_shell_lib = static_library('node_shell', node_shell_src, include_directories: root, dependencies: node_shell_deps)
node_shell = declare_dependency(link_with: node_shell_lib, include_directories: root, dependencies: node_shell_deps)

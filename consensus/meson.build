# Pure core: may depend on base/core only.  An I/O library in this list is a bug.
consensus_src = files(
  'types.c', 'validators.c', 'header.c', 'digest.c',
  'message.c', 'message_parts.c', 'verify.c', 'verdict.c', 'sigcache.c',
  'leader.c', 'guard.c', 'plant.c', 'surplus.c', 'wire.c',
  'replica.c', 'certs.c', 'detach.c', 'tally.c', 'tree.c', 'rounds.c', 'heard.c', 'timeouts.c', 'proposals.c',
  'leading.c', 'finality.c', 'attest.c', 'batches.c', 'epochs.c', 'own.c', 'peers.c', 'sync.c', 'evidence.c',
  'versions.c', 'era.c', 'absence.c', 'backlog.c', 'sharing.c', 'opening.c',
)
consensus_lib = static_library('consensus', consensus_src, dependencies: [base_core])
consensus = declare_dependency(link_with: consensus_lib, dependencies: [base_core])

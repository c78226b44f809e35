# Proofs of guest programs.
node_prove_lib = static_library('node_prove', 'aggregator.c', 'claim.c', 'graph.c', 'job.c', 'prover.c',
  'segments.c',
  include_directories: root,
  dependencies: [prover_cuda, prover, rv32])
node_prove = declare_dependency(link_with: node_prove_lib, include_directories: root,
  dependencies: [prover_cuda, prover, rv32])

prover_circuit_src = files('aggregate.c', 'circuit.c', 'columns.c', 'hash.c', 'keys.c', 'layers.c',
  'queries.c', 'release.c', 'span.c', 'tables.c', 'transcript.c', 'verify.c')

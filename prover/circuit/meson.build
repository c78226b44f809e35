prover_circuit_src = files('circuit.c', 'final.c', 'hash.c', 'queries.c', 'tables.c',
  'transcript.c', 'verify.c')

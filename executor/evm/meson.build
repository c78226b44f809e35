executor_src += files('code.c', 'run_codes.c', 'interpreter.c', 'interpreter_traced.c', 'interpreter_v2.c',
  'memory.c', 'operations.c', 'operations_state.c', 'precompiles.c', 'precompiles_v2.c', 'runner.c', 'u256.c',
  'u256_chips.c')
executor_native_src += files('fused.c', 'fused_run.c')

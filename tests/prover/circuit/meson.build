test_prover_circuit = executable('test_prover_circuit', 'test_circuit.c', 'test_verify.c', 'test_aggregate.c',
  'test_segments.c', '../child.c', '../mutate.c', '../run.c', rv32_random_src, link_with: [wrap_cases, hostile],
  dependencies: [prover_tests, executor])
test('prover_circuit', test_prover_circuit, suite: ['unit', 'prover', 'long'], env: test_env, timeout: 600)
test('prover_hostile', test_prover_circuit,
  suite: ['prover', 'campaign', 'checked-long', 'once'], env: test_env + {'TD_THOROUGH': '1'}, timeout: 1800)

circuit_keys = executable('circuit_keys', 'keygen.c', dependencies: prover, build_by_default: false)
test('prover_circuit_keys', circuit_keys, args: 'check', suite: ['unit', 'prover'], env: test_env, timeout: 600)
# Takes minutes, and writes prover/circuit/keys.c.
run_target('keys', command: [circuit_keys, 'write', meson.project_source_root() / 'prover/circuit/keys.c',
  meson.project_source_root() / 'prover/wrap/keys.c'])

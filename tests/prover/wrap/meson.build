wrap_cases = static_library('wrap_cases', 'cases.c', 'rows.c', dependencies: prover.partial_dependency(
  compile_args: true, includes: true), build_by_default: false)
test('prover_wrap',
  executable('test_prover_wrap', 'test_bls.c', 'test_plonk.c', 'test_forgeries.c', link_with: wrap_cases,
    dependencies: prover_tests),
  suite: ['unit', 'prover'], env: test_env, timeout: 300)
wrap_vectors = executable('wrap_vectors', 'vectors.c', link_with: wrap_cases, dependencies: [executor, prover])

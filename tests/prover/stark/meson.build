foreach unit : ['air', 'attacks', 'contract', 'field', 'grind', 'leaves', 'security', 'shapes', 'stark']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: prover_tests,
      c_args: unit == 'leaves' ? compute_args : []),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach

test('prover_legacy', executable('test_prover_legacy', 'test_legacy.c', dependencies: prover_tests),
  suite: ['unit', 'prover'], timeout: 300,
  env: test_env + {'TD_LEGACY_PROOFS': meson.project_source_root() / 'tests/fixtures/release-0.1/proofs'})

# `make mutants` asks for ten thousand of each set.
mutants = executable('mutants', '../mutants.c', '../mutate.c', dependencies: prover_test,
  link_with: prover_samples)
test('prover_mutants', mutants, args: ['B', '1000'], suite: ['unit', 'prover'], env: test_env,
  timeout: 300)

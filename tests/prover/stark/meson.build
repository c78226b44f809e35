foreach unit : ['air', 'attacks', 'field', 'grind', 'leaves', 'security', 'shapes', 'stark']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: prover_tests),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach

# `make mutants` asks for ten thousand of each set.
mutants = executable('mutants', '../mutants.c', '../mutate.c', dependencies: prover_test,
  link_with: prover_samples)
test('prover_mutants', mutants, args: ['B', '1000'], suite: ['unit', 'prover'], env: test_env,
  timeout: 300)

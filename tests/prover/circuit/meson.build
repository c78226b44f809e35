if guest_images.has_key('hello-guest')
  test('prover_circuit',
    executable('test_prover_circuit', 'test_circuit.c', '../child.c', '../run.c', rv32_random_src,
      dependencies: prover_tests),
    depends: guest_images['hello-guest-soft'], suite: ['unit', 'prover'], env: guest_env, timeout: 600)
endif

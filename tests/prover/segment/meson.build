if guest_images.has_key('hello-guest')
  foreach unit, libraries : {'riscv': prover_tests, 'program': [node_prove, criterion]}
    test('prover_' + unit,
      executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: libraries),
      depends: [guest_images['hello-guest-soft'], guest_images['hello-guest']], suite: ['unit', 'prover'], env: guest_env, timeout: 300)
  endforeach
endif

# `make shapes`: the catalogue from a corpus, and what it gives.
executable('choose_shapes', 'choose_shapes.c', dependencies: prover, override_options: ['optimization=3'],
  build_by_default: false)
executable('show_plans', 'show_plans.c', dependencies: prover, build_by_default: false)

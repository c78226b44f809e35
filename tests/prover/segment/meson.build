segment_bed = declare_dependency(dependencies: prover_test,
  link_with: static_library('segment_bed', 'bed.c', rv32_random_src, dependencies: prover_test,
    build_by_default: false))
foreach unit : ['chain', 'encoding', 'planner']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: [segment_bed, criterion]),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach
if guest_images.has_key('hello-guest')
  test('prover_program',
    executable('test_prover_program', 'test_program.c', dependencies: [services_worker, criterion]),
    depends: guest_images['hello-guest-soft'], suite: ['unit', 'prover'], env: guest_env, timeout: 300)
endif

# `make plans` and `make bench`
executable('show_plans', 'show_plans.c', dependencies: prover)

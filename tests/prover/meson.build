prover_samples = static_library('prover_samples', 'samples.c', dependencies: prover_test,
  build_by_default: false)
prover_tests = declare_dependency(link_with: prover_samples, dependencies: [prover_test, criterion])

foreach unit : ['air', 'attacks', 'field', 'grind', 'leaves', 'security', 'shapes', 'stark']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: prover_tests),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach

# `make mutants` asks for ten thousand of each set.
mutants = executable('mutants', 'mutants.c', 'mutate.c', dependencies: prover_test,
  link_with: prover_samples)
test('prover_mutants', mutants, args: ['B', '1000'], suite: ['unit', 'prover'], env: test_env,
  timeout: 300)

foreach unit : ['dot', 'keccak', 'mulmod', 'poseidon2', 'secp']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', 'one_call.c', 'one_table.c',
      dependencies: [prover_test, criterion]),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach

if guest_images.has_key('hello-guest')
  test('prover_guest', find_program('python3'),
    args: [files('test_guest.py'), tandem, guest_images['hello-guest'], guest_images['verify-guest'],
      executable('verify_input', 'verify_input.c', dependencies: node_prove, build_by_default: false)],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  # Criterion keeps a test's arguments to itself, so images come by environment.
  guest_env = test_env + {'TD_GUEST_HELLO': guest_images['hello-guest-soft'].full_path(),
    'TD_GUEST_CHIPS': guest_images['hello-guest'].full_path()}
  foreach unit, libraries : {'riscv': prover_tests, 'program': [node_prove, criterion]}
    test('prover_' + unit,
      executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: libraries),
      depends: [guest_images['hello-guest-soft'], guest_images['hello-guest']], suite: ['unit', 'prover'], env: guest_env, timeout: 300)
  endforeach
  test('prover_circuit',
    executable('test_prover_circuit', 'test_circuit.c', 'child.c', 'run.c', rv32_random_src,
      dependencies: prover_tests),
    depends: guest_images['hello-guest-soft'], suite: ['unit', 'prover'], env: guest_env, timeout: 600)
  recursion_env = test_env + {'TD_GUEST_JOIN': guest_images['join-guest'].full_path()}
  recursion_images = [guest_images['join-guest']]
  foreach name, defines : {'say': [], 'say-other': ['-DOTHER=1']}
    say = custom_target(name + '-guest.elf', input: 'say.S', output: name + '-guest.elf',
      depend_files: guest_link_script,
      command: [guest_gcc, guest_link_flags, defines, '-o', '@OUTPUT@', '@INPUT@'])
    recursion_env += {'TD_GUEST_' + name.underscorify().to_upper(): say.full_path()}
    recursion_images += say
  endforeach
  test('prover_recursion',
    executable('test_prover_recursion', 'test_recursion.c', dependencies: [node_prove, criterion]),
    depends: recursion_images, suite: ['unit', 'prover'], env: recursion_env, timeout: 300)
  test('prover_known', executable('test_prover_known', 'test_known.c', dependencies: node_prove),
    args: guest_images['join-guest'], suite: ['e2e', 'prover'], env: test_env, timeout: 300)
  test('prover_block', find_program('python3'),
    args: [files('test_block.py'), tandem, guest_images['tandem-guest']],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  # Hands in bad proofs.
  bad_worker = executable('bad_worker', 'bad_worker.c', dependencies: storage, build_by_default: false)
  test('prover_batch', find_program('python3'), args: [files('test_batch.py'), tandem, bad_worker],
    depends: [guest_images['tandem-guest'], guest_images['join-guest']],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  # Half a minute: the programs are built a second time, elsewhere.
  test('prover_images', find_program('python3'),
    args: [files('test_images.py'), meson.get_compiler('c').get_id(), guest_images['tandem-guest'],
      guest_images['join-guest']],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  if libpq.found()
    test('prover_fleet', find_program('python3'),
      args: [files('test_fleet.py'), tandem, guest_images['hello-guest-soft']],
      suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  endif
  foreach name, more : {'cli': [], 'workers': bad_worker}
    test('prover_' + name, find_program('python3'),
      args: [files('test_' + name + '.py'), tandem, guest_images['hello-guest-soft'],
        guest_images['hello-guest'], more],
      suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  endforeach
endif

# Changed rows of the rv32 machine's tables: `make mutate`.
prover_cells = declare_dependency(dependencies: prover_test, link_with: static_library('prover_cells',
  'alone.c', 'cells.c', 'forge.c', 'isa.c', 'judge.c', 'lookups.c', 'run.c', 'victim.c', rv32_random_src,
  dependencies: prover_test, build_by_default: false))
executable('mutate', 'cells_main.c', rv32_differential_src, c_args: rv32_qemu_args,
  dependencies: prover_cells, build_by_default: false)
foreach unit : ['cells', 'machine', 'units']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: [prover_cells, criterion]),
    suite: ['unit', 'prover'] + (unit == 'cells' ? ['once'] : []), env: test_env, timeout: 300)
endforeach

subdir('cuda')

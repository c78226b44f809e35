# Changed rows of the rv32 machine's tables: `make mutate`.
prover_cells = declare_dependency(dependencies: prover_test, link_with: static_library('prover_cells',
  '../alone.c', '../cells.c', '../forge.c', '../forgeries.c', '../forgery.c', '../isa.c', '../judge.c',
  '../lookups.c', '../run.c', '../user.c', '../user_forgeries.c', '../victim.c', '../victim_links.c',
  '../link_forgeries.c', rv32_frame_src, rv32_random_src,
  dependencies: prover_test, c_args: compute_args, build_by_default: false))

foreach unit : ['keccak', 'mulmod', 'muladd', 'poseidon2', 'secp']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', '../one_call.c', '../one_table.c',
      dependencies: [prover_cells, criterion, dependency('libcrypto')]),
    suite: ['unit', 'prover'], env: test_env, timeout: 300)
endforeach

executable('mutate', '../cells_main.c', rv32_differential_src, c_args: rv32_qemu_args,
  dependencies: prover_cells, build_by_default: false)
foreach unit : ['cells', 'forged', 'machine', 'record', 'refresh', 'segments', 'units', 'user']
  test('prover_' + unit,
    executable('test_prover_' + unit, 'test_' + unit + '.c', dependencies: [prover_cells, criterion]),
    suite: ['unit', 'prover'] + (unit == 'cells' ? ['once'] : []), env: test_env, timeout: 300)
endforeach

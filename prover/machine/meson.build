prover_machine_src = files('alu.c', 'answers.c', 'bitwise.c', 'calls.c', 'compare.c', 'cpu.c',
  'dot.c', 'ecall.c', 'jump.c', 'keccak.c', 'mul.c', 'mulmod.c', 'permutation.c', 'poseidon2.c',
  'poseidon2_call.c', 'riscv.c', 'secp.c', 'shift.c', 'subword.c', 'tables.c', 'trace.c', 'word.c')

# The state transition: freestanding, one source for the node and for the guest that is proven.
# Every part adds its files to executor_src; rv32 (the emulator) is host code that stays pure.
# executor_native_src is for what only nodes do.
executor_src = []
executor_native_src = []
subdir('evm')
subdir('program')
subdir('state')
subdir('tx')
subdir('crypto')
subdir('tree')
subdir('block')
executor_src += files('legacy/entries_v1.c')
subdir('run')
subdir('call')

# 256-bit words move in four 64-bit pieces in whatever reads a word that an opcode has just written.  On
# x86-64 a load is served from a store that is still under way only if that store covers it: a word
# stored in four pieces and loaded in two waits for all four to retire.  -fno-gcse is what gcc's manual
# advises for computed gotos.
executor_scalar = ['executor/evm/interpreter.c', 'executor/evm/interpreter_v2.c', 'executor/evm/interpreter_traced.c',
  'executor/evm/operations.c', 'executor/evm/operations_state.c', 'executor/state/slot.c',
  'executor/program/threaded.c', 'executor/evm/fused.c', 'executor/evm/fused_run.c']
executor_scalar_args = []
if host_machine.cpu_family() == 'x86_64'
  executor_scalar_args = meson.get_compiler('c').get_supported_arguments('-mgeneral-regs-only',
    '-fno-gcse')
endif
# Arithmetic on limbs has the same need, and is worth optimizing with sanitizers too.
executor_limbs = ['bn254_field.c', 'bn254_tower.c', 'bn254_curve.c', 'bn254_pairing.c', 'host_p256.c', 'modexp.c',
  'secp_field.c', 'secp_hint.c', 'secp_jacobian.c', 'u256.c']
executor_limbs_src = []
executor_scalar_src = []
executor_rest_src = []
foreach source : executor_src + bn254_src + executor_native_src
  if fs.parent(source) / fs.name(source) in executor_scalar
    executor_scalar_src += source
  elif fs.name(source) in executor_limbs
    executor_limbs_src += source
  else
    executor_rest_src += source
  endif
endforeach
# gcc sees overflows on paths of secp_scalar.c and diff_encode.c that cannot be taken.  Rewriting them would change
# the guest image.
executor_quiet_args = compiler.get_id() == 'gcc' ? ['-Wno-array-bounds', '-Wno-stringop-overflow'] : []
# Without compute_args: with sanitizers, clang takes half a minute to optimize each interpreter, and with
# libFuzzer's counters minutes.
executor_scalar_lib = static_library('executor_scalar', executor_scalar_src,
  include_directories: root, dependencies: [base_core],
  c_args: executor_scalar_args + fuzz_quiet_args + (get_option('fuzz') ? ['-O0'] : []))
executor_limbs_lib = static_library('executor_limbs', executor_limbs_src, dependencies: [base_core],
  c_args: executor_scalar_args + compute_args + fuzz_quiet_args)
executor_deps = [base_core, blst, dependency('libcrypto'), dependency('libsecp256k1')]
executor_lib = static_library('executor', executor_rest_src, include_directories: root,
  dependencies: executor_deps, c_args: compute_args + fuzz_quiet_args + executor_quiet_args,
  objects: [executor_scalar_lib.extract_all_objects(recursive: false),
    executor_limbs_lib.extract_all_objects(recursive: false)])
executor = declare_dependency(link_with: executor_lib, dependencies: [base_core],
  include_directories: root)
subdir('rv32')
subdir('guest')

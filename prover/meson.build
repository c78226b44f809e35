# The verifier.
prover_verify_src = files(
  'air/point.c',
  'field/ext.c',
  'stark/ahead.c', 'stark/batch.c', 'stark/fold.c', 'stark/fr_hash.c', 'stark/hash.c', 'stark/machine.c',
  'stark/opening.c', 'stark/packing.c', 'stark/params.c', 'stark/query.c', 'stark/tape.c', 'stark/transcript.c',
  'stark/verify.c', 'stark/verify_packed.c')

# The rest, for a host; the emulator that runs the machine is the executor's.
prover_src = files(
  'air/build.c', 'air/check.c', 'air/element.c', 'air/row.c', 'air/rows.c',
  'bls/fr.c', 'bls/kernels.c', 'bls/msm.c', 'bls/ntt.c', 'bls/poseidon2.c', 'bls/work.c',
  'plonk/builder.c', 'plonk/points.c', 'plonk/protocol.c', 'plonk/prove.c', 'plonk/setup.c', 'plonk/verify.c',
  'wrap/integers.c', 'wrap/keys.c', 'wrap/sponge.c', 'wrap/wires.c', 'wrap/wrap.c',
  'field/ntt.c', 'field/path.c', 'field/sums.c',
  'stark/answers.c', 'stark/commit.c', 'stark/contract.c', 'stark/grind.c', 'stark/keccak.c', 'stark/leaves.c',
  'stark/memory.c', 'stark/open.c', 'stark/prove.c', 'stark/quotient.c', 'stark/security.c', 'stark/stages.c',
  'stark/commit_packed.c', 'stark/open_packed.c')
subdir('machine')
subdir('segment')
subdir('circuit')
subdir('legacy')
prover_src += prover_machine_src + prover_segment_src + prover_circuit_src + prover_legacy_src

# Kernels, compiled for each instruction set; the processor is asked before one is called
# (field/path.h).  Those in lanes also serve the plain path, whatever -march says.
prover_lanes_src = files('air/rows_lanes.c', 'bls/fr_lanes.c', 'field/sums_lanes.c') + prover_machine_lanes_src
prover_vector_src = files('bls/g1_lanes.c', 'field/ntt_vector.c', 'stark/keccak_vector.c')
prover_kernels = []
if host_machine.cpu_family() == 'x86_64'
  foreach path, flags : {'plain': ['-mno-avx512f', '-mno-avx2'], 'avx2': ['-mno-avx512f', '-mavx2'],
      'avx512': ['-mavx512f']}
    prover_kernels += static_library('prover_' + path,
      prover_lanes_src + (path == 'plain' ? [] : prover_vector_src),
      include_directories: root, dependencies: blst, c_args: [flags, vector_args, '-DTD_PCH=<immintrin.h>'],
      c_pch: path == 'plain' ? [] : pch)
  endforeach
else
  prover_kernels += static_library('prover_plain', prover_lanes_src, include_directories: root, dependencies: blst)
endif

prover_kernels += static_library('prover_wrap_checker', prover_checker_src, include_directories: root,
  dependencies: blst, c_args: [glue_args, '-include', 'prover/wrap/backend.h'])

# Logarithms, for what `tandem prover security` says.
prover_math = meson.get_compiler('c').find_library('m', required: false)

# Only stark/params.c differs between the two libraries.
prover_common_src = []
prover_glue_src = [prover_legacy_data]
foreach source : prover_verify_src + prover_src
  # These describe tables and circuits or direct the kernels, and fill no rows.
  if fs.parent(source) in ['prover/legacy', 'prover/wrap'] or fs.name(source) in ['aggregate.c', 'builder.c',
      'contract.c', 'encoding.c', 'layers.c', 'protocol.c', 'security.c', 'setup.c', 'span.c', 'tables.c']
    prover_glue_src += source
  elif fs.name(source) != 'params.c'
    prover_common_src += source
  endif
endforeach
prover_glue = static_library('prover_glue', prover_glue_src, dependencies: [base_host, blst, rv32],
  c_args: [compute_args, glue_args]).extract_all_objects(recursive: false)
prover_lib = static_library('prover', prover_common_src, 'stark/params.c', objects: prover_glue,
  include_directories: root, dependencies: [base_host, blst, rv32], link_with: prover_kernels,
  c_args: [compute_args, '-DTD_PCH="prover/stark/machine.h"'], c_pch: pch)
prover = declare_dependency(link_with: prover_lib, dependencies: [base_host, blst, rv32, prover_math])

# The same with the worthless parameter set of tests; never linked into a program.
prover_test_lib = static_library('prover_test', 'stark/params.c',
  objects: [prover_glue, prover_lib.extract_objects(prover_common_src)],
  include_directories: root, dependencies: [base_host, blst, rv32], c_args: '-DPRV_TEST_SETS=1',
  link_with: prover_kernels, build_by_default: false)
prover_test = declare_dependency(link_with: prover_test_lib, dependencies: [base_host, blst, rv32, prover_math],
  compile_args: '-DPRV_TEST_SETS=1')

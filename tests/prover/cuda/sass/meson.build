# Not built by default: they need the cuobjdump and nvdisasm of nvcc's toolkit to run.
sass = static_library('sass', 'arithmetic.c', 'machine.c', 'memory.c', 'module.c', include_directories: root,
  c_args: meson.get_compiler('c').get_supported_arguments('-march=native'), override_options: 'optimization=3', build_by_default: false)
executable('test_prover_sass', 'launch.c', 'test_refusals.c', '../emulator.c', '../test_kernels.c',
  '../test_proofs.c', '../twins.c', link_with: sass, dependencies: [prover_cuda, prover_cells, prover_tests],
  build_by_default: false)

gpu_emulator = static_library('gpu_emulator', 'emulator.c', 'kernels.c', include_directories: root,
  c_args: compute_args, build_by_default: false)
# In a folder of its own, where nothing but LD_LIBRARY_PATH finds it.
gpu_standin = shared_library('cuda', 'fatbin.c', 'libcuda.c', soversion: '1', link_with: gpu_emulator,
  dependencies: [prover_cuda, prover_test], override_options: 'b_lundef=false')

gpu_test_args = ['-DTD_STANDIN="' + gpu_standin.full_path() + '"']
if nvcc.found()
  # What is on the path may be a link or a wrapper; nvcc itself knows where its toolkit is.
  nvcc_steps = run_command(nvcc, nvcc_host, '--dryrun', '-E', '-x', 'cu', '/dev/null', check: false).stderr()
  nvcc_top = nvcc_steps.split('#$ TOP=').get(1, fs.parent(fs.parent(nvcc.full_path()))).split('\n')[0]
  gpu_test_args += ['-idirafter', nvcc_top / 'include']
endif
# `make gpu` runs the same program on a device, `make gpu-emulated` with larger sizes.
test('prover_cuda',
  executable('test_prover_cuda', 'test_faults.c', 'test_kernels.c', 'test_proofs.c', 'twins.c',
    c_args: [gpu_test_args, prover_cuda_args], link_with: gpu_emulator,
    dependencies: [prover_cuda, prover_cells, prover_tests]),
  depends: gpu_standin, suite: ['unit', 'prover', 'long'], env: test_env, timeout: 300)
test('prover_cuda_worker',
  executable('test_prover_cuda_worker', 'test_worker.c', 'twins.c', '../samples.c', rv32_random_src,
    link_with: gpu_emulator, dependencies: [services_worker, criterion]),
  suite: ['unit', 'prover'], env: test_env, timeout: 300)

if guest_images.has_key('hello-guest')
  test('prover_devices', find_program('python3'),
    args: [files('test_devices.py'), tandem, guest_images['hello-guest-soft'], gpu_standin],
    suite: ['e2e', 'prover', 'campaign'], env: test_env, timeout: 400)
endif

subdir('sass')

# The stand-in for the driver, with the library that tells how busy its cards are.  A test links to it by both names.
gpu_machine = shared_module('machine', 'machine.c', objects: gpu_standin.extract_all_objects(recursive: false),
  link_with: gpu_emulator, dependencies: [prover_cuda, prover_test])

if guest_images.has_key('hello-guest')
  test('prover_check', find_program('python3'), args: [files('test_check.py'), tandem, gpu_machine],
    suite: ['e2e', 'prover', 'campaign'], env: test_env, timeout: 600)
endif

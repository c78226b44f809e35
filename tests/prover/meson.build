prover_samples = static_library('prover_samples', 'samples.c', dependencies: prover_test,
  build_by_default: false)
prover_tests = declare_dependency(link_with: prover_samples, dependencies: [prover_test, criterion])

if guest_images.has_key('hello-guest')
  # Criterion keeps a test's arguments to itself, so images come by environment.
  guest_env = test_env + {'TD_GUEST_HELLO': guest_images['hello-guest-soft'].full_path(),
    'TD_GUEST_CHIPS': guest_images['hello-guest'].full_path()}
  test('prover_block', find_program('python3'),
    args: [files('test_block.py'), tandem, guest_images['tandem-guest']],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  # Hands in bad proofs.
  bad_worker = executable('bad_worker', 'bad_worker.c', dependencies: storage, build_by_default: false)
  test('prover_batch', find_program('python3'), args: [files('test_batch.py'), tandem, bad_worker],
    depends: [guest_images['tandem-guest']],
    suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  # Half a minute: the programs are built a second time, elsewhere.
  test('prover_images', find_program('python3'),
    args: [files('test_images.py'), meson.get_compiler('c').get_id(), guest_images['tandem-guest']],
    suite: ['e2e', 'prover', 'campaign'], env: test_env, timeout: 600)
  if libpq.found()
    test('prover_fleet', find_program('python3'),
      args: [files('test_fleet.py'), tandem, guest_images['hello-guest-soft']],
      suite: ['e2e', 'prover'], env: test_env, timeout: 600)
  endif
  foreach name, more : {'cli': [], 'workers': bad_worker}
    test('prover_' + name, find_program('python3'),
      args: [files('test_' + name + '.py'), tandem, guest_images['hello-guest-soft'],
        guest_images['hello-guest'], more],
      suite: ['e2e', 'prover'] + (name == 'workers' ? ['campaign'] : []), env: test_env, timeout: 600)
  endforeach
endif

subdir('hostile')
subdir('stark')
subdir('machine')
subdir('segment')
subdir('wrap')
subdir('circuit')
subdir('checked')
subdir('cuda')
subdir('check')

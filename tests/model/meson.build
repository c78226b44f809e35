# The Promela model of the consensus rules, checked with spin (docs/model/README.md).
# Exit code 77 is a skip: spin is not installed.
foreach mode : ['good', 'broken', 'selftest']
  test(
    'model-' + mode,
    find_program('python3'),
    args: [
      files('run.py'), mode,
      '--build', meson.current_build_dir() / 'spin',
      '--model', files('../../docs/model/consensus.pml'),
    ],
    suite: ['model', 'long', 'campaign'],
    timeout: 600,
    env: test_env,
  )
endforeach

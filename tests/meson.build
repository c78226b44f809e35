# One executable per tests/<module>/test_<x>.c, suite ['unit', <module>], `env: test_env`.
subdir('lint')
subdir('jitter')
if criterion.found()
  # gold links the test programs in a fraction of the default linker's time.  clang's trees name lld.
  criterion = declare_dependency(dependencies: criterion,
    link_args: compiler.get_id() == 'gcc' ? compiler.get_supported_link_arguments('-fuse-ld=gold') : [])
  subdir('base')
  subdir('consensus')
  subdir('executor')
  subdir('prover')
  # The tests above compute in inline functions.  The others spend their time in the libraries, and
  # optimizing their assertions would take longer than running them.
  criterion = declare_dependency(dependencies: criterion, compile_args: '-O0')
  foreach folder : ['p2p', 'storage', 'settlement', 'common', 'chain', 'home', 'l1', 'node', 'services', 'cli',
    'advice', 'testnet', 'dev', 'compat', 'differential', 'packaging']
    subdir(folder)
  endforeach
endif
subdir('sim')
subdir('model')
subdir('fuzz')
subdir('bench')

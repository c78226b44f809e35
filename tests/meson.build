# One executable per tests/<module>/test_<x>.c, suite ['unit', <module>], `env: test_env`.
subdir('lint')
if criterion.found()
  subdir('base')
  subdir('consensus')
  subdir('executor')
  subdir('compat')
  foreach layer : ['common', 'chain', 'home', 'l1', 'node', 'services', 'cli']
    subdir(layer)
  endforeach
  subdir('p2p')
  subdir('packaging')
  subdir('prover')
  subdir('settlement')
  subdir('storage')
  subdir('testnet')
endif
subdir('jitter')
subdir('sim')
subdir('model')
subdir('fuzz')
subdir('bench')

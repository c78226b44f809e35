jansson = dependency('jansson')

# Low to high, a line a layer: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'config', 'keys', 'json', 'http', 'state', 'mempool', 'relay', 'fault', 'prove',
  'genesis', 'batch', 'ops',
  'chain', 'home',
  'attest',
  'snapshot', 'l1', 'worker',
  'signer', 'bridge', 'rebuild',
  'era',
  'shell', 'rpc', 'escape', 'governance', 'da',
  'run', 'settle',
  'found',
  'devtools', 'doctor',
  'cli',
]
  subdir(folder)
endforeach

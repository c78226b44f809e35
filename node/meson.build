# What `tandem start` runs.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'index', 'js', 'mempool', 'shards',
  'ops', 'signer',
  'rpc',
  'shell', 'watch',
  'payer',
  'run',
]
  subdir(folder)
endforeach

# What Tandem's programs read from L1 and send there.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'calls',
  'session', 'data',
  'deploy', 'rebuild',
  'era',
]
  subdir(folder)
endforeach

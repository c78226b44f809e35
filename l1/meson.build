# What Tandem's programs read from L1 and send there.  A library: its callers report its errors.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'calls',
  'data', 'format',
  'deploy', 'rebuild',
  'era',
]
  subdir(folder)
endforeach

# A folder for each process other than the node.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'attest', 'da', 'relayer', 'signer', 'worker',
  'escape',
  'settle',
]
  subdir(folder)
endforeach

# A folder for each process other than the node, and for what they share.

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'txmgr',
  'attest', 'da', 'multichain', 'signer', 'worker',
  'escape', 'filler', 'relayer',
  'settle',
]
  subdir(folder)
endforeach

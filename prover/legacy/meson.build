prover_legacy_src = files('image.c', 'legacy.c')
prover_legacy_data = custom_target('legacy_data.c', input: 'release-0.1.bin', output: 'legacy_data.c',
  command: [find_program('python3'), files('embed.py'), '@INPUT@', '@OUTPUT@'])

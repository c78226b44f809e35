prover_legacy_src = files('image.c', 'legacy.c')
prover_legacy_data = files('data.c')

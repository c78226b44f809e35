executor_src += files('sha256.c', 'ripemd160.c', 'blake2f.c', 'modexp.c', 'words.c')
# A guest with chips has the second list in place of the first.
bn254_src = files('bn254_field.c', 'bn254_tower.c', 'bn254_curve.c', 'bn254_pairing.c', 'secp_claim.c')
modular_chips_src = files('bn254_guest.c', 'modexp_chips.c')
chips_src = modular_chips_src + files('secp_batch.c')
executor_src += files('modular.c', 'gf.c', 'gf12.c', 'curve.c', 'curve_map.c', 'curve_tables.c', 'pairing.c',
  'bls12_381.c', 'kzg.c', 'p256.c')
executor_src += files('chips.c', 'secp.c', 'secp_check.c', 'secp_field.c', 'secp_hint.c',
  'secp_jacobian.c', 'secp_point.c', 'secp_scalar.c', 'secp_sum.c', 'secp_tables.c')
executor_native_src += files('host.c', 'host_bls.c', 'host_p256.c')

executor_src += files('sha256.c', 'ripemd160.c', 'blake2f.c', 'modexp.c')
executor_src += files('bn254_field.c', 'bn254_tower.c', 'bn254_curve.c', 'bn254_pairing.c')
executor_src += files('chips.c', 'secp.c', 'secp_check.c', 'secp_field.c', 'secp_hint.c',
  'secp_jacobian.c', 'secp_point.c', 'secp_scalar.c', 'secp_tables.c')

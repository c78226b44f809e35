if get_option('fuzz')
  executable('fuzz_common_toml', 'fuzz_toml.c', dependencies: [common_config], link_args: fuzz_link_args)
  executable('fuzz_common_keystore', 'fuzz_keystore.c', dependencies: [common_keys], link_args: fuzz_link_args)
  executable('fuzz_common_http', 'fuzz_http.c', dependencies: [common_http], link_args: fuzz_link_args)
  executable('fuzz_common_ws', 'fuzz_ws.c', dependencies: [common_http], link_args: fuzz_link_args)
endif

# libFuzzer targets of testnet/; -Dfuzz=true (clang) only.
if get_option('fuzz')
  executable('fuzz_testnet_scenario', 'fuzz_scenario.c', dependencies: testnet,
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_testnet_typed_data', 'fuzz_typed_data.c', dependencies: testnet_dev,
    include_directories: root, link_args: fuzz_link_args)
endif

# libFuzzer targets of node/; -Dfuzz=true (clang) only.
if get_option('fuzz')
  executable('fuzz_node_toml', 'fuzz_toml.c', dependencies: common_config, include_directories: root,
    link_args: fuzz_link_args)
  executable('fuzz_node_keystore', 'fuzz_keystore.c', dependencies: common_keys,
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_guard', 'fuzz_guard.c', dependencies: cli, include_directories: root,
    link_args: fuzz_link_args)
  executable('fuzz_node_signer', 'fuzz_signer.c', dependencies: node_signer,
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_mempool', 'fuzz_mempool.c', '../../node/mempool_model.c',
    dependencies: node_mempool, include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_genesis', 'fuzz_genesis.c', dependencies: chain_genesis,
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_chain', 'fuzz_chain.c',
    dependencies: chain_blocks, include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_rpc', 'fuzz_rpc.c', '../../node/chain_bed.c', '../../node/genesis_of.c',
    '../../node/rpc_inline.c', dependencies: [node_rpc, chain_blocks],
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_snapshot', 'fuzz_snapshot.c', '../../node/genesis_of.c',
    dependencies: node_shell, include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_node_relay', 'fuzz_relay.c', '../../node/relay_cut.c', dependencies: node_shards,
    include_directories: root, link_args: fuzz_link_args)
  foreach kind : ['http', 'ws']
    executable('fuzz_node_' + kind, 'fuzz_' + kind + '.c', dependencies: common_http,
      include_directories: root, link_args: fuzz_link_args)
  endforeach
endif

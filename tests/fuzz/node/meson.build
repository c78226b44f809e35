if get_option('fuzz')
  executable('fuzz_node_signer', 'fuzz_signer.c', dependencies: [node_signer], link_args: fuzz_link_args)
  executable('fuzz_node_mempool', 'fuzz_mempool.c', '../../node/mempool_model.c',
    dependencies: [node_mempool], link_args: fuzz_link_args)
  executable('fuzz_node_relay', 'fuzz_relay.c', '../../node/relay_cut.c',
    dependencies: [node_shards], link_args: fuzz_link_args)
  executable('fuzz_node_rpc', 'fuzz_rpc.c', '../../chain/chain_bed.c', '../../chain/genesis_of.c', '../../node/rpc_inline.c',
    dependencies: [node_rpc, chain_blocks], link_args: fuzz_link_args)
endif

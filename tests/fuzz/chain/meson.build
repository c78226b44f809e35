if get_option('fuzz')
  executable('fuzz_chain_genesis', 'fuzz_genesis.c', dependencies: [chain_genesis], link_args: fuzz_link_args)
  executable('fuzz_chain_chain', 'fuzz_chain.c', dependencies: [chain_blocks], link_args: fuzz_link_args)
  executable('fuzz_chain_envelope', 'fuzz_envelope.c', '../../chain/envelope_bed.c', dependencies: [chain_envelope],
    link_args: fuzz_link_args)
  executable('fuzz_chain_page_log', 'fuzz_page_log.c', dependencies: [chain_state], link_args: fuzz_link_args)
  executable('fuzz_chain_snapshot', 'fuzz_snapshot.c', '../../chain/genesis_of.c',
    dependencies: [node_shell], link_args: fuzz_link_args)
endif

# Execution of blocks over the chain database.
chain_blocks_deps = [chain_batch, chain_genesis, rv32]
chain_blocks_lib = static_library('chain_blocks',
  'block_load.c', 'chain.c', 'changes.c', 'chunks.c', 'committer.c', 'encode.c', 'era_mark.c', 'escape.c', 'execute.c',
  'first_state.c', 'key_cache.c', 'messages.c', 'oldest.c', 'pack.c', 'paranoid.c', 'past.c', 'past_file.c',
  'past_journal.c', 'payload.c', 'recent.c', 'record.c', 'recover.c', 'requests.c', 'state_at.c', 'legacy/migrate.c',
  'convert.c', 'form.c', 'lookup_mark.c',
  'admission.c', 'lookahead.c', 'prepare.c', 'tries.c', 'turns.c',
  include_directories: root, dependencies: chain_blocks_deps,
  c_args: '-DTD_PCH="chain/blocks/chain_internal.h"', c_pch: pch)
chain_blocks = declare_dependency(link_with: chain_blocks_lib, dependencies: chain_blocks_deps)

# The chain: state and execution over the chain database.
node_chain_deps = [node_batch, node_genesis, node_state, storage, rv32, dependency('threads')]
node_chain_lib = static_library('node_chain',
  'block_load.c', 'chain.c', 'changes.c', 'encode.c', 'execute.c', 'paranoid.c', 'past.c', 'past_file.c', 'payload.c',
  'chunks.c', 'era_mark.c', 'escape.c', 'first_state.c', 'messages.c', 'migrate.c', 'oldest.c', 'recent.c', 'record.c',
  'committer.c', 'pack.c', 'recover.c', 'requests.c', 'state_at.c',
  include_directories: root, dependencies: node_chain_deps)
node_chain = declare_dependency(link_with: node_chain_lib, include_directories: root, dependencies: node_chain_deps)

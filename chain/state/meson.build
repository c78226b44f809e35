# Accounts, slots, code and their tree: in memory, and in the chain database behind a cache.
chain_state_deps = [executor, consensus, base_host, l1_kzg, storage, threads, dependency('libisal')]
chain_state_lib = static_library('chain_state',
  'build.c', 'cache.c', 'callees.c', 'change_rows.c', 'checkpoint.c', 'delta.c', 'key_map.c', 'keys.c', 'leaf.c',
  'ledger.c', 'logged.c', 'page.c', 'page_append.c', 'page_file.c', 'page_log.c', 'page_log_build.c', 'ports.c',
  'prefetch.c', 'read.c', 'state.c', 'verify.c', 'view.c',
  include_directories: root, dependencies: chain_state_deps,
  c_args: [compute_args, '-DTD_PCH="chain/state/state_internal.h"'], c_pch: pch)
chain_state = declare_dependency(link_with: chain_state_lib, dependencies: chain_state_deps)

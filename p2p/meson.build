# p2p: encrypted transport and peers.  It carries frames and knows nothing of what is in them.
p2p_deps = [base_host, dependency('libevent_core'), dependency('threads')]
p2p_lib = static_library('p2p', 'book.c', 'channel.c', 'conn.c', 'dial.c', 'exchange.c', 'frame.c',
  'hello.c', 'net.c', 'noise.c', 'parse.c', 'proxy.c', 'queue.c', 'record.c', 'relay.c', 'resolve.c', 'score.c',
  'send.c',
  include_directories: root, dependencies: p2p_deps, c_args: [glue_args, '-DTD_PCH="p2p/net_internal.h"'], c_pch: pch)
p2p = declare_dependency(link_with: p2p_lib, dependencies: p2p_deps)

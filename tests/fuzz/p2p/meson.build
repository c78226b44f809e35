# libFuzzer targets of p2p/; -Dfuzz=true (clang) only.  fuzz_conn.c looks inside the module, which only
# tests/p2p may.
if get_option('fuzz')
  foreach name, source : {'conn': '../../p2p/fuzz_conn.c', 'handshake': 'fuzz_handshake.c',
      'proxy': 'fuzz_proxy.c'}
    executable('fuzz_p2p_' + name, source, dependencies: p2p, include_directories: root,
      link_args: fuzz_link_args)
  endforeach
endif

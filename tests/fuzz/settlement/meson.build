# libFuzzer targets of settlement/; -Dfuzz=true (clang) only.
if get_option('fuzz')
  foreach name : ['abi', 'answers']
    executable('fuzz_settlement_' + name, 'fuzz_' + name + '.c', dependencies: l1_calls, include_directories: root,
      link_args: fuzz_link_args)
  endforeach
endif

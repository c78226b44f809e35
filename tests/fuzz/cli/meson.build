if get_option('fuzz')
  executable('fuzz_cli_guard', 'fuzz_guard.c', dependencies: [cli], link_args: fuzz_link_args)
  executable('fuzz_cli_idl', 'fuzz_idl.c', dependencies: [cli], link_args: fuzz_link_args)
endif

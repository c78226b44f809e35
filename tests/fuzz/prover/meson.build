# libFuzzer targets of prover/; -Dfuzz=true (clang) only.
if get_option('fuzz')
  foreach kind : ['mutant', 'proof']
    executable('fuzz_prover_' + kind, 'fuzz_' + kind + '.c', '../../prover/samples.c',
      '../../prover/mutate.c', dependencies: prover_test, include_directories: root,
      link_args: fuzz_link_args)
  endforeach
  executable('fuzz_prover_segment', 'fuzz_segment.c', dependencies: prover_test,
    include_directories: root, link_args: fuzz_link_args)
  executable('fuzz_prover_wrap', 'fuzz_wrap.c', '../../prover/wrap/cases.c', '../../prover/wrap/rows.c',
    dependencies: prover_test, include_directories: root, link_args: fuzz_link_args)
endif

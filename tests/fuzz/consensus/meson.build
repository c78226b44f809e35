# libFuzzer targets for the decoders of consensus/; -Dfuzz=true (clang) only.  tools/fuzz.sh takes their seeds
# from golden_vectors.
if get_option('fuzz')
  fuzz_fixture = files('../../consensus/golden/fixture.c')
  foreach target : ['message', 'guard', 'set']
    executable('fuzz_consensus_' + target, 'fuzz_' + target + '.c', fuzz_fixture,
      include_directories: include_directories('../../consensus/golden'),
      dependencies: consensus, link_args: fuzz_link_args)
  endforeach
  executable('fuzz_consensus_step', 'fuzz_step.c', 'step_network.c',
    dependencies: consensus, link_args: fuzz_link_args)
endif

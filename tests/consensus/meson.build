# One executable per file.  golden_vectors shares the fixture: --check compares, --regen writes
# golden/*.hex, --seeds makes a corpus for tests/fuzz/consensus.
consensus_fixture = static_library('consensus_fixture', 'golden/fixture.c',
  include_directories: include_directories('golden'), dependencies: consensus, build_by_default: false)
consensus_test = declare_dependency(link_with: consensus_fixture,
  dependencies: [consensus, criterion],
  compile_args: ['-DTD_GOLDEN_DIR="' + meson.current_source_dir() / 'golden"'])

foreach unit : ['types', 'validators', 'header', 'digest', 'message', 'sigcache', 'leader', 'guard', 'backlog', 'opening',
    'wire']
  test('consensus_' + unit,
    executable('test_consensus_' + unit, 'test_' + unit + '.c', dependencies: consensus_test),
    suite: ['unit', 'consensus'], env: test_env, timeout: 180)
endforeach
# Real signatures come from base/host.
foreach unit : ['verify']
  test('consensus_' + unit,
    executable('test_consensus_' + unit, 'test_' + unit + '.c',
      dependencies: [consensus_test, base_host]),
    suite: ['unit', 'consensus'], env: test_env, timeout: 300)
endforeach

golden_vectors = executable('golden_vectors', 'golden/vectors.c', link_with: consensus_fixture,
  dependencies: consensus)
test('consensus_golden', golden_vectors, args: ['--check', meson.current_source_dir() / 'golden'],
  suite: ['unit', 'consensus'], env: test_env)
test('consensus_reference', find_program('python3'),
  args: [files('golden/reference.py'), '--check', files('golden/reference.txt')],
  suite: ['unit', 'consensus'], timeout: 60)

# The pure core through a small cluster (cluster.h), mostly one replica against hand-made peers (solo.h).
replica_fixture = static_library('replica_fixture', 'cluster.c', 'solo.c', dependencies: [consensus, criterion],
  build_by_default: false)
foreach unit : ['votes', 'timeouts', 'proposals', 'leading', 'finality', 'attest', 'epochs', 'start', 'sync',
    'evidence', 'bounds', 'review', 'review_single', 'surplus', 'versions', 'detach', 'skipping']
  test('consensus_replica_' + unit,
    executable('test_consensus_replica_' + unit, 'test_replica_' + unit + '.c', link_with: replica_fixture,
      dependencies: [consensus, criterion]),
    suite: ['unit', 'consensus'], env: test_env, timeout: 180)
endforeach
test('consensus_eras',
  executable('test_consensus_eras', 'test_eras.c', link_with: replica_fixture, dependencies: [consensus, criterion]),
  suite: ['unit', 'consensus'], env: test_env, timeout: 180)
# Corners: rooms that are full, inputs nobody honest makes, records that contradict themselves.
foreach unit : ['rooms', 'inputs', 'starts']
  test('consensus_corner_' + unit,
    executable('test_consensus_corner_' + unit, 'test_corner_' + unit + '.c', link_with: replica_fixture,
      dependencies: [consensus, criterion]),
    suite: ['unit', 'consensus'], env: test_env, timeout: 180)
endforeach

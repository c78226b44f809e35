foreach unit : ['guard']
  test('storage_' + unit,
    executable('test_storage_' + unit, 'test_' + unit + '.c', 'fault_vfs.c',
      dependencies: [storage, criterion]),
    suite: ['unit', 'storage'], env: test_env, timeout: 120)
endforeach

test('storage_chain',
  executable('test_storage_chain', 'test_chain.c', 'chain_folder.c', dependencies: [storage, criterion]),
  suite: ['unit', 'storage'], env: test_env, timeout: 120)
# Every write of a scripted workload fails once: a minute here, ten under sanitizers, where CI leaves it out.
test('storage_chain_fault',
  executable('test_storage_chain_fault', 'test_chain_fault.c', 'chain_folder.c', 'fault_vfs.c',
    dependencies: [storage, criterion]),
  suite: ['faults', 'storage', 'long'], env: test_env, timeout: 600)
test('storage_chain_damage',
  executable('test_storage_chain_damage', 'test_chain_damage.c', 'chain_folder.c',
    dependencies: [storage, criterion]),
  suite: ['unit', 'storage'], env: test_env, timeout: 600)
test('storage_fault',
  executable('test_storage_fault', 'test_fault.c',
    dependencies: [storage, dependency('sqlite3'), criterion]),
  suite: ['unit', 'storage'], env: test_env, timeout: 60)
jobs_rules = static_library('test_jobs_rules', 'test_jobs.c', dependencies: [storage, criterion])
test('storage_jobs',
  executable('test_storage_jobs', 'test_jobs_sqlite.c', 'chain_folder.c', link_whole: jobs_rules,
    dependencies: [storage, criterion]),
  suite: ['unit', 'storage'], env: test_env, timeout: 120)
if libpq.found()
  test('storage_jobs_postgres', find_program('python3'),
    args: [files('../lib/postgres.py'), executable('test_storage_jobs_postgres', 'test_jobs_postgres.c',
      link_whole: jobs_rules, dependencies: [storage, libpq, criterion])],
    suite: ['unit', 'storage', 'heavy'], env: test_env, timeout: 240)
else
  test('storage_jobs_postgres', find_program('sh'),
    args: ['-c', 'echo "SKIP: built without libpq; the fleet is not tested"; exit 77'],
    suite: ['unit', 'storage'])
endif
test('storage_outbox',
  executable('test_storage_outbox', 'test_outbox.c', 'chain_folder.c', 'fault_vfs.c',
    dependencies: [storage, dependency('sqlite3'), criterion]),
  suite: ['unit', 'storage'], env: test_env, timeout: 120)

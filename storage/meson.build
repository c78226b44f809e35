# storage: SQLite databases, and the job store on PostgreSQL too.  It keeps bytes and knows nothing of what they mean.
storage_deps = [base_host, dependency('sqlite3', version: '>=3.37'), dependency('threads')] # STRICT tables
storage_lib = static_library('storage', 'chain.c', 'chain_check.c', 'chain_copy.c', 'chain_form.c',
  'chain_list.c', 'chain_lock.c', 'chain_log.c', 'chain_pack.c',
  'chain_read.c', 'chain_replace.c', 'chain_row.c', 'chain_schema.c', 'chain_sql.c', 'chain_sweep.c', 'chain_write.c', 'fault.c', 'guard.c', 'jobs.c', 'outbox.c',
  'files.c', 'files_leftover.c', 'inspect.c', 'jobs_call.c', 'jobs_fleet.c', 'jobs_sqlite.c', 'vfs.c',
  libpq.found() ? 'jobs_postgres.c' : 'jobs_no_postgres.c',
  include_directories: root, dependencies: [storage_deps, libpq],
  c_args: [glue_args, '-DTD_PCH="storage/chain_internal.h"'], c_pch: pch)
storage = declare_dependency(link_with: storage_lib, dependencies: storage_deps)

executor_src += files('batch.c', 'block.c', 'cursor.c', 'entries_v1.c', 'entries_v2.c', 'genesis.c', 'header.c',
  'inbox.c', 'messages.c', 'receipts.c', 'rules.c', 'statement.c', 'system.c')

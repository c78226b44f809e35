executor_src += files('batch.c', 'block.c', 'chunk_record.c', 'control.c', 'cursor.c', 'entries_v2.c',
  'envelope_keys.c', 'escape.c', 'genesis.c', 'header.c', 'history.c', 'inbox.c', 'messages.c', 'publish.c',
  'rules.c', 'statement.c', 'system.c', 'volition.c')
executor_native_src += files('data_read.c', 'ethereum.c', 'receipts.c', 'recent.c')

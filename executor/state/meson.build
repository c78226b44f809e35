executor_src += files('account.c', 'index.c', 'meter.c', 'slot.c', 'state.c')

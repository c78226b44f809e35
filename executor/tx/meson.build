executor_src += files('apply.c', 'check.c', 'decode.c', 'encode.c', 'receipt.c', 'recover.c', 'transfer.c')

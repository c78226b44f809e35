executor_src += files('run.c')
executor_native_src += files('input.c', 'rewrite.c')

executor_native_src += files('call.c', 'estimate.c', 'overlay.c')

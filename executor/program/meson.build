executor_src += files('format.c', 'frame.c', 'portable.c')
executor_native_src += files('fault.c', 'threaded.c', '../rv32/decode.c')

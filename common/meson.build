# Parts that know nothing of a chain.
jansson = dependency('jansson')
libcrypto = dependency('libcrypto')
libevent = dependency('libevent_core')
threads = dependency('threads')

# Low to high: a folder includes only folders of earlier lines (tools/lint/layers.py).
foreach folder : [
  'config', 'keys', 'json', 'http', 'fault',
]
  subdir(folder)
endforeach

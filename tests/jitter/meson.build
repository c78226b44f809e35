# For `make jitter`.
shared_module('jitter', 'jitter.c', dependencies: [dependency('threads'), dependency('dl')],
  override_options: ['b_sanitize=none'], gnu_symbol_visibility: 'default')
failure_lib = shared_module('failure', 'failure.c', dependencies: dependency('dl'),
  override_options: ['b_sanitize=none'], gnu_symbol_visibility: 'default')
token_lib = shared_module('token', 'token.c',
  dependencies: [dependency('dl'), dependency('p11-kit-1').partial_dependency(compile_args: true)],
  override_options: ['b_sanitize=none'], gnu_symbol_visibility: 'default')

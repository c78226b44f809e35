# The tarball's programs.  Debian 12's shared libevent needs glibc 2.36, so they contain its archive instead.
portable = []
foreach name, parts : {'tandem': [tandem, tandem_deps], 'tandem-byz': [tandem_byz, [cli, testnet]]}
  portable += executable(name, '../base/host/arc4random.c', objects: parts[0].extract_all_objects(recursive: false),
    dependencies: parts[1], build_by_default: false,
    link_args: ['-Wl,--push-state,--whole-archive,-l:libevent_core.a,--pop-state'])
endforeach
portable += custom_target(input: tandem_js, output: 'tandem-js', command: ['cp', '-f', '@INPUT@', '@OUTPUT@'])
alias_target('portable', portable)

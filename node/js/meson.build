# The sources of tandem-js, the only program that links Duktape.
# BigInteger.js (public domain) is the bigInt of go-ethereum's tracers: Debian's node-big-integer.
node_js_src = files('main.c')
foreach name, script : {
  'big_integer': '/usr/share/nodejs/big-integer/BigInteger.js', 'library': 'library.js',
  'runtime': 'runtime.js', 'syntax': 'syntax.js',
}
  node_js_src += custom_target('js_' + name, input: script, output: name + '.c',
    command: [find_program('python3'), files('../ops/embed.py'), '@INPUT@', 'node_js_' + name, '@OUTPUT@'])
endforeach

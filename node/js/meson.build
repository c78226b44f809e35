# The sources of tandem-js, the only program that links Duktape.
node_js_src = files('main.c')

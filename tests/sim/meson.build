# Quick tests only; `make sim-check`, `make planted` and `make twins` are the long ones.
test('selftest', executable('test_sim', 'test_sim.c', dependencies: sim,
  c_args: '-DTD_VECTORS_DIR="' + vectors_dir + '"'), suite: 'sim', timeout: 240)

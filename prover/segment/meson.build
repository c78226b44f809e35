prover_segment_src = []

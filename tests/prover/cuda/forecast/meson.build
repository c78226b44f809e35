executable('gpu_record', 'card.c', 'record.c', 'sample.c', link_with: sass, dependencies: services_worker,
  link_args: '-Wl,--wrap=prv_prove_by,--wrap=prv_transcript_work,--wrap=prv_verify,--wrap=gpu_turn_take,--wrap=gpu_turn_end', build_by_default: false)

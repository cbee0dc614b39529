lissom_test(prefix_code_test DEPS lissom::table)
lissom_test(frame_decoder_test DEPS lissom::table)
lissom_test(framed_block_test DEPS lissom::table)
lissom_test(common_phrases_test DEPS lissom::table)

lissom_test(options_check_test DEPS lissom::db)
lissom_test(options_text_test DEPS lissom::db)
lissom_test(saved_text_test DEPS lissom::options)

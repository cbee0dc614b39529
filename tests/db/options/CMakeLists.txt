lissom_test(options_check_test DEPS lissom::db)

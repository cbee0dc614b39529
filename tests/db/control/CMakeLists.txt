lissom_test(space_admission_test DEPS lissom::db)
lissom_test(flush_triggers_test DEPS lissom::db)

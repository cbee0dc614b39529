lissom_test(family_manager_test DEPS lissom::db_parts)

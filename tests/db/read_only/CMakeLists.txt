lissom_test(first_round_test DEPS lissom::db)
lissom_test(state_follower_test DEPS lissom::db THREADS)
lissom_test(update_feed_test DEPS lissom::db)
lissom_test(state_follower_memory_test DEPS lissom::db ALONE)

lissom_test(histories_test DEPS lissom::db THREADS_IN Threads)
lissom_test(steady_load_test DEPS lissom::db)
lissom_test(transaction_cost_test DEPS lissom::db ALONE)
lissom_test(transaction_test DEPS lissom::db THREADS_IN Threads)

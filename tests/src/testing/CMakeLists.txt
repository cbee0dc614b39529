lissom_test(fault_injection_file_system_test DEPS lissom::fake_file_systems THREADS)
lissom_test(memory_file_system_test DEPS lissom::fake_file_systems THREADS_IN Threads)
lissom_test(in_memory_test DEPS lissom::db lissom::fake_file_systems THREADS)

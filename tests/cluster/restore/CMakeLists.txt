lissom_test(restore_plan_test DEPS lissom::cluster_restore)
lissom_test(restore_test DEPS lissom::cluster_restore lissom::fake_file_systems THREADS)

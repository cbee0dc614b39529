lissom_test(restore_plan_test DEPS lissom::cluster_restore)
lissom_test(restore_test DEPS lissom::cluster_restore lissom::fake_file_systems THREADS)
lissom_test(source_damage_test DEPS lissom::cluster_restore lissom::fake_file_systems THREADS)

lissom_test(backup_coordinator_test DEPS lissom::cluster_backup)
lissom_test(backup_writer_test DEPS lissom::cluster_backup lissom::fake_file_systems THREADS)
lissom_test(backup_request_test DEPS lissom::cluster_backup)

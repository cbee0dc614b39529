lissom_test(background_job_test DEPS lissom::jobs)
lissom_test(compaction_sharing_test DEPS lissom::db)
lissom_test(refused_tasks_test DEPS lissom::db)

lissom_test(background_job_test DEPS lissom::jobs)

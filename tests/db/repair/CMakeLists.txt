lissom_test(blob_salvage_test DEPS lissom::repair)
lissom_test(file_identity_test DEPS lissom::db lissom::wal)
lissom_test(repair_test DEPS lissom::db lissom::filename)
lissom_test(every_record_test DEPS lissom::db lissom::filename lissom::wal TIMEOUT 900)

lissom_test(entry_tree_test DEPS lissom::memtable COMPUTES THREADS_IN AWriterSleeps Beside)
lissom_test(key_filter_test DEPS lissom::memtable THREADS)
lissom_test(memtable_memory_test DEPS lissom::memtable ALONE)
lissom_test(memtable_test DEPS lissom::memtable COMPUTES THREADS_IN SeveralInserters ReadersSeeAll)

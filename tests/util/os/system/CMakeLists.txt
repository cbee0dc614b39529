lissom_test(files_test DEPS lissom::util ALONE)
lissom_test(libraries_test DEPS lissom::util ${CMAKE_DL_LIBS})
lissom_test(process_test DEPS lissom::util THREADS)

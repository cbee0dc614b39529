lissom_test(record_test DEPS lissom::formats lissom::util)

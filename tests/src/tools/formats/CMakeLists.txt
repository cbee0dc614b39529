lissom_test(record_test DEPS lissom::formats lissom::util)
lissom_test(record_csv_test DEPS lissom::formats lissom::util)
lissom_test(line_reader_test DEPS lissom::formats lissom::util)
lissom_test(saved_tables_test DEPS lissom::formats lissom::util)

lissom_test(inline_arguments_test DEPS lissom::resp)
lissom_test(integer_test DEPS lissom::resp)
lissom_test(reader_test DEPS lissom::resp lissom::util)
lissom_test(writer_test DEPS lissom::resp)

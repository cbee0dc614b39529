lissom_test(package_index_test DEPS lissom::package_index)

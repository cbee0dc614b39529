lissom_test(status_page_test DEPS lissom::member)

lissom_test(arguments_test DEPS lissom::arguments)
lissom_test(child_process_test DEPS lissom::child_process)
lissom_test(markup_test DEPS lissom::markup)
lissom_test(terminal_test DEPS lissom::terminal)

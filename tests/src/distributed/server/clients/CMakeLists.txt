lissom_test(client_port_test DEPS lissom::server THREADS)
lissom_test(client_stream_test DEPS lissom::server THREADS)
lissom_test(conversation_test DEPS lissom::server)
lissom_test(large_calls_test DEPS lissom::server)

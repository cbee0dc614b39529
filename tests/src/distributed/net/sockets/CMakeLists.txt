# Stream is tested through its users: links/connection_test and server/clients/client_stream_test.
lissom_test(lookup_test DEPS lissom::links THREADS)
lissom_test(loop_test DEPS lissom::links ALONE THREADS)
lissom_test(refusal_log_test DEPS lissom::links)
lissom_test(socket_test DEPS lissom::links)
lissom_test(host_address_test DEPS lissom::sockets)
lissom_test(numeric_address_test DEPS lissom::sockets)

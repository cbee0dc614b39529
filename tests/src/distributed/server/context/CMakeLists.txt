lissom_test(users_test DEPS lissom::server)
lissom_test(command_stats_test DEPS lissom::lissomd_parts)

add_subdirectory(scripts)

# What clients talk to. Its folders are one library, because the table of commands is declared
# in context/ and filled in commands/.
lissom_library(server
  SRCS clients/call_order.cc clients/client_port.cc clients/client_stream.cc
    clients/command_meter.cc clients/conversation.cc clients/large_calls.cc
    clients/pipelined_reads.cc
    commands/access.cc commands/command_table.cc commands/commands.cc commands/key_commands.cc
    commands/script_call.cc commands/transaction_commands.cc commands/transaction_plan.cc
    context/command_stats.cc context/key_calls.cc
    routing/key_routes.cc routing/plain_calls.cc
  COLD clients/late_work.cc
    commands/cluster_commands.cc commands/command_commands.cc commands/connection_commands.cc
    commands/keyspace_info.cc commands/left_out_commands.cc commands/level_command.cc
    commands/map_commands.cc commands/scan_commands.cc commands/script_commands.cc
    commands/server_commands.cc commands/settled_waits.cc commands/slow_log_commands.cc
    commands/transaction_run.cc commands/usage_info.cc
    context/client_address.cc context/scan_cursors.cc context/scan_share.cc
    context/settings_file.cc context/users.cc
    routing/fetch_and_read.cc routing/redirect.cc
  DEPS lissom::cluster_worker lissom::types lissom::resp lissom::sockets lissom::util
    absl::flat_hash_map absl::strings)
target_link_libraries(lissom_server PRIVATE PkgConfig::openssl)
target_link_libraries(lissom_server PUBLIC lissom::scripts)
target_link_libraries(lissom_server PUBLIC Threads::Threads)

# The program lissomd. All but its main function is a library, for the tests.
lissom_library(lissomd_parts
  COLD configuration.cc http_routes.cc lissomd_addresses.cc lissomd_flags.cc lissomd_options.cc
    lissomd_server.cc monitor.cc process.cc readiness_probe.cc server_metrics.cc slow_disk.cc
    tls_flags.cc
  DEPS lissom::http lissom::member lissom::server)
target_link_libraries(lissom_lissomd_parts PRIVATE lissom::arguments)
add_executable(lissomd)
# The manual gives this path.
set_target_properties(lissomd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/src/server)
lissom_cold_sources(lissomd lissomd.cc)
target_link_libraries(lissomd PRIVATE lissom::lissomd_parts lissom_flags)

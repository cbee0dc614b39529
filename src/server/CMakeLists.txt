add_subdirectory(scripts)

# What clients talk to.
lissom_library(server
  SRCS access.cc client_port.cc client_stream.cc command_table.cc commands.cc conversation.cc key_calls.cc key_commands.cc
    call_order.cc command_meter.cc command_stats.cc key_routes.cc large_calls.cc plain_calls.cc
    script_call.cc transaction_commands.cc transaction_plan.cc
  COLD command_commands.cc connection_commands.cc level_command.cc map_commands.cc
    keyspace_info.cc scan_commands.cc scan_cursors.cc
    fetch_and_read.cc late_work.cc left_out_commands.cc client_address.cc cluster_commands.cc redirect.cc slow_log_commands.cc
    server_commands.cc settings_file.cc settled_waits.cc usage_info.cc users.cc
    script_commands.cc transaction_run.cc
  DEPS lissom::cluster_worker lissom::commands lissom::resp lissom::sockets lissom::util absl::flat_hash_map absl::strings)
target_link_libraries(lissom_server PRIVATE PkgConfig::openssl)
target_link_libraries(lissom_server PUBLIC lissom::scripts)
target_link_libraries(lissom_server PUBLIC Threads::Threads)

# The status page, the probes and the metrics.
lissom_library(http COLD http_exchange.cc http_port.cc http_routes.cc
  DEPS lissom::server lissom::sockets)

# The program lissomd. All but its main function is a library, for the tests.
lissom_library(lissomd_parts
  COLD configuration.cc lissomd_addresses.cc lissomd_flags.cc lissomd_options.cc lissomd_server.cc tls_flags.cc
    monitor.cc process.cc server_metrics.cc slow_disk.cc
  DEPS lissom::http lissom::member lissom::server)
target_link_libraries(lissom_lissomd_parts PRIVATE lissom::arguments)
add_executable(lissomd)
lissom_cold_sources(lissomd lissomd.cc)
target_link_libraries(lissomd PRIVATE lissom::lissomd_parts lissom_flags)

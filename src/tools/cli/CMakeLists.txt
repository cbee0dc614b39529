# `lissom`, the command line program.
lissom_library(cli_replacements SRCS replacements.cc DEPS lissom::db absl::status)

add_executable(lissom_cli)
lissom_cold_sources(lissom_cli main.cc verb.cc checkpoint.cc compact.cc dump.cc dumps.cc
  backup_verb.cc expiry.cc repair_verb.cc
  entries.cc families.cc format_flags.cc import_verb.cc load.cc load_target.cc man_page.cc merge.cc
  other_families.cc range_flags.cc read_meter.cc report_verb.cc saved_options.cc scan.cc server_directory.cc
  shell.cc state.cc state_json.cc stats.cc verify.cc walk.cc)
set_target_properties(lissom_cli PROPERTIES OUTPUT_NAME lissom)
target_link_libraries(lissom_cli PRIVATE
  lissom::db lissom::util lissom::terminal lissom::formats lissom::inspect lissom::report
  lissom::cli_replacements lissom::import lissom::arguments nlohmann_json::nlohmann_json
  lissom::load_run PkgConfig::libedit lissom_flags)

# The program writes its own manual page. If it is built for another machine, it can
# do that only with an emulator.
if(NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR)
  set(man_page ${CMAKE_CURRENT_BINARY_DIR}/lissom.1)
  add_custom_command(TARGET lissom_cli POST_BUILD
    COMMAND lissom_cli --man-page > ${man_page} BYPRODUCTS ${man_page} VERBATIM)
  if(LISSOM_INSTALL)
    include(GNUInstallDirs)
    install(FILES ${man_page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  endif()
endif()

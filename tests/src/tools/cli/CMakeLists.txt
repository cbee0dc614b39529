lissom_library(transcript SRCS transcript.cc DEPS lissom::child_process GTest::gtest)
add_dependencies(lissom_transcript lissom_cli)
target_compile_definitions(lissom_transcript
  PRIVATE LISSOM_PROGRAM="$<TARGET_FILE:lissom_cli>"
  PUBLIC LISSOM_TRANSCRIPTS="${PROJECT_SOURCE_DIR}/tests/testdata/cli"
    LISSOM_BAD_INPUT="${PROJECT_SOURCE_DIR}/tests/testdata/cli/bad_input")

lissom_test(transcript_test DEPS lissom::transcript THREADS)
lissom_test(bad_input_test DEPS lissom::transcript THREADS)
lissom_test(families_test DEPS lissom::transcript lissom::db THREADS)
lissom_test(automatic_blob_files_test DEPS lissom::transcript lissom::db lissom::util THREADS)
lissom_test(load_test DEPS lissom::transcript lissom::load_run THREADS)
lissom_test(stats_test DEPS lissom::transcript lissom::db lissom::test_support THREADS)
lissom_test(replacements_test DEPS lissom::cli_replacements lissom::testing THREADS)
lissom_test(saved_options_test DEPS lissom::db lissom::filename lissom::testing)
target_sources(src_tools_cli_saved_options_test PRIVATE
  ${PROJECT_SOURCE_DIR}/src/tools/cli/saved_options.cc)

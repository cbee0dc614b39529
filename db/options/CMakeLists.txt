# Checks options, derives the sizes that the user has not set, and turns options into text.
lissom_library(options
  COLD family_options.cc given_options.cc option_field.cc option_values.cc options_check.cc
    options_text.cc saved_options.cc saved_text.cc
  DEPS lissom::version lissom::table lissom::util)

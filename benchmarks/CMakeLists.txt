# micro/ measures single parts, bench/ a whole database, and compare/ lissom beside
# other engines. The programs of micro/ and bench/ are put directly into this
# folder of the build tree, where users' scripts expect them. The top-level file
# adds bench/, because lissom_bench is one of the installed programs.
add_subdirectory(micro)
add_subdirectory(compare)

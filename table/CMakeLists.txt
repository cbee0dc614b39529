# Tables (immutable sorted files), and the iterator that merges several of them.
lissom_library(table
  SRCS
    block_dictionary.cc
    block_fetcher.cc
    bloom_filter.cc
    cache_filler.cc
    data_block.cc
    data_block_builder.cc
    data_block_cursor.cc
    format.cc
    index_block.cc
    internal_key.cc
    merging_iterator.cc
    range_delete_tree.cc
    range_deletes.cc
    table_builder.cc
    table_iterator.cc
    table_reader.cc
  COLD
    lone_entry.cc
    properties.cc
    table_ends.cc
    table_in_cache.cc
    table_verifier.cc
  DEPS lissom::util)

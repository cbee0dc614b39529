# Tables (immutable sorted files), and the iterator that merges several of them.
lissom_library(table
  SRCS block_appender.cc block_compressor.cc block_fetcher.cc compression_queue.cc
    data_block_writer.cc merging_iterator.cc multi_get.cc partition_builder.cc
    table_builder.cc table_iterator.cc table_reader.cc table_verifier.cc
    block/bloom_filter.cc block/cache_filler.cc block/data_block.cc block/data_block_builder.cc
    block/data_block_bytes.cc block/data_block_cursor.cc block/index_block.cc
    format/blob_reference.cc format/format.cc format/internal_key.cc
    frames/flat_code.cc frames/frame_decoder.cc frames/frame_encoder.cc frames/framed_block.cc
    frames/common_phrases.cc frames/match_finder.cc
    packed/dictionary_chooser.cc packed/packed_block.cc packed/value_packer.cc
    range_delete/range_delete_stream.cc range_delete/range_delete_tree.cc
    range_delete/range_deletes.cc range_delete/range_deletes_builder.cc
  COLD hot_blocks.cc key_prefix.cc properties.cc table_layout.cc table_range_deletes.cc
    block/block_dictionary.cc block/single_entry.cc block/spare_dictionary.cc
    block/table_in_cache.cc
    format/table_ends.cc frames/frame_format.cc frames/prefix_code.cc
    packed/known_dictionaries.cc packed/value_dictionary.cc
  DEPS lissom::util)

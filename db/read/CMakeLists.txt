lissom_library(read
  SRCS blob_readahead.cc blob_reader.cc db_iterator.cc entry_run.cc error_iterator.cc
    merged_entry.cc merged_lookup.cc point_lookup.cc range_delete_iterator.cc reader.cc
    expiring_job.cc expiry_eras.cc keys_by_family.cc snapshot_list.cc view_range_deletes.cc
    view_sources.cc
  COLD fold_cache.cc long_chain.cc lost_time.cc range_size.cc verify_tables.cc
  DEPS lissom::metrics lissom::version lissom::data_files lissom::history lissom::memtable
    lissom::filename lissom::table lissom::util)

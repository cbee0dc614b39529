# A read-only database, and the ways to follow a writer.
lissom_library(read_only
  COLD followed_memtables.cc follower_state.cc manifest_news.cc read_only_checkpoint.cc
    read_only_db.cc state_follower.cc table_keeper.cc update_feed.cc
  DEPS lissom::backup lissom::jobs lissom::open lissom::core lissom::family lissom::options
    lissom::write lissom::read lissom::files lissom::output lissom::batch lissom::metrics
    lissom::version lissom::data_files lissom::memtable lissom::wal lissom::filename lissom::util)

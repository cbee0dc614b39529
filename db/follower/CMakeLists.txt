# Follows a writer: the state of a read-only database, and the feed of changes.
lissom_library(follower
  COLD
    followed_memtables.cc
    follower_state.cc
    manifest_news.cc
    state_follower.cc
    update_feed.cc
  DEPS
    lissom::family lissom::read lissom::recovery lissom::files lissom::version lissom::batch
    lissom::wal lissom::filename lissom::util)

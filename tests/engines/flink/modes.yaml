
# test.sh appends this to config.yaml. Small tables give Flink's manual compaction something to do.
state.backend.rocksdb.compaction.level.target-file-size-base: 16kb
state.backend.rocksdb.manual-compaction.min-interval: 200ms
state.backend.rocksdb.manual-compaction.min-files-to-compact: 1

# Flink's settings for our jobs: one process, which listens only on loopback.
execution.target: local
jobmanager.bind-host: 127.0.0.1
jobmanager.rpc.address: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
taskmanager.host: 127.0.0.1
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.bind-port: 0
web.submit.enable: false
env.java.opts.all: --add-opens=java.base/java.util=ALL-UNNAMED --add-opens=java.base/java.lang=ALL-UNNAMED

# The main method of a job watches its tasks through static fields.
classloader.parent-first-patterns.additional: io.lissom.engines

# A restart would hide a failure.
restart-strategy.type: none

state.backend.type: rocksdb
taskmanager.memory.managed.size: 64m
execution.checkpointing.incremental: true
execution.checkpointing.interval: 200ms
execution.checkpointing.min-pause: 100ms
execution.checkpointing.externalized-checkpoint-retention: RETAIN_ON_CANCELLATION

# A checkpoint waits behind the events that are in these buffers.
taskmanager.memory.segment-size: 4kb

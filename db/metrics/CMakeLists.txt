# Counters, latencies, events and properties.
lissom_library(metrics
  COLD event.cc event_queue.cc metrics_line.cc metrics_recorder.cc properties.cc stats_text.cc
  DEPS lissom::version lissom::util)

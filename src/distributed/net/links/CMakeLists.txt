# Links between servers over TCP.
lissom_library(links
  SRCS connection.cc incoming_links.cc outgoing_link.cc send_queue.cc tcp_transport.cc
  DEPS lissom::cluster_frames lissom::cluster_wire lissom::sockets lissom::util)

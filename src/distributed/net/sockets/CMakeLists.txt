# TCP with or without TLS, for the links and for clients.
lissom_library(sockets
  SRCS address.cc lookup.cc loop.cc port.cc refusal_log.cc socket.cc stream.cc
  COLD host_address.cc numeric_address.cc
  DEPS lissom::tls lissom::util)

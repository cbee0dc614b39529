# TCP with or without TLS, for the links and for clients. Only loop.cc sees Asio.
lissom_library(sockets
  SRCS address.cc lookup.cc loop.cc port.cc refusal_log.cc socket.cc stream.cc
  DEPS lissom::tls lissom::util)
target_link_libraries(lissom_sockets PRIVATE lissom::asio)

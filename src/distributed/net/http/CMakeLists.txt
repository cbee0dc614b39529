# A small HTTP server. Only lissomd links this.
lissom_library(http COLD http_exchange.cc http_port.cc DEPS lissom::sockets)

# TLS without sockets. No header that other folders include shows OpenSSL.
lissom_library(tls COLD certificates.cc openssl.cc tls_context.cc tls_session.cc DEPS lissom::util)
target_link_libraries(lissom_tls PRIVATE PkgConfig::openssl)

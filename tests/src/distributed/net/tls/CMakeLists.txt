lissom_test(certificates_test DEPS lissom::tls PkgConfig::openssl)
lissom_test(openssl_test DEPS lissom::tls PkgConfig::openssl)
lissom_test(tls_context_test DEPS lissom::tls PkgConfig::openssl)
lissom_test(tls_session_test DEPS lissom::tls)

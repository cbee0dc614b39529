lissom_test(interpreter_test DEPS lissom::scripts)
lissom_test(script_cache_test DEPS lissom::scripts)
lissom_test(lua_sandbox_test DEPS lissom::scripts)

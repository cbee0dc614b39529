lissom_test(collection_test DEPS lissom::commands)
lissom_test(like_redis_test DEPS lissom::commands lissom::child_process COMPUTES)
lissom_test(request_test DEPS lissom::commands)
lissom_test(update_call_test DEPS lissom::commands)

// The version of Redis whose commands and messages this server follows. Clients
// use it to decide what they may send.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_REDIS_VERSION_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_REDIS_VERSION_H_

#include <string_view>

namespace lissom::server {

inline constexpr std::string_view kRedisVersion = "7.0.0";
inline constexpr int kRedisVersionNumber = 0x07'00'00;

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_REDIS_VERSION_H_

#include "src/distributed/cluster/wire/message.h"

#include <type_traits>

namespace lissom::cluster {

static_assert(std::is_nothrow_move_constructible_v<Body::variant>);

Body::Body(const Body& other) = default;
Body::Body(Body&& other) noexcept = default;
Body& Body::operator=(const Body& other) = default;
Body& Body::operator=(Body&& other) noexcept = default;
Body::~Body() = default;

bool Body::operator==(const Body& other) const {
  return static_cast<const variant&>(*this) ==
         static_cast<const variant&>(other);
}

}  // namespace lissom::cluster

// The list of all backends.
#pragma once

#include <array>
#include <tuple>

#include "drivers/etcd/backend.hpp"
#include "drivers/mysql/backend.hpp"
#include "drivers/postgres/backend.hpp"
#include "drivers/redis/backend.hpp"
#include "drivers/zookeeper/backend.hpp"

namespace lockmark::backends {

// In the order of lists and help texts. Code that reads it at run time links every driver.
inline constexpr std::array all{redis::backend_description, zookeeper::backend_description,
                                etcd::backend_description, mysql::backend_description,
                                postgres::backend_description};

// One member of every backend, as in each<&backend::schemes>. The compiler copies it out of the
// list, so the caller links only the code that this member points to.
template <auto Member>
inline constexpr auto each = std::apply([](auto... b) { return std::array{b.*Member...}; }, all);

// The same member of the backend that a scheme, topology or lock belongs to, or else its default.
template <auto Member>
auto of(std::string_view name) {
  for (std::size_t i = 0; i < each<Member>.size(); ++i) {
    if (name.starts_with(each<&backend::name>[i])) return each<Member>[i];
  }
  return backend{}.*Member;
}

}  // namespace lockmark::backends

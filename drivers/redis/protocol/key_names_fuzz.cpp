// Input: a prefix, a space and a key. A key is only attributed to a run whose name it contains.
#include <cassert>
#include <cstdint>

#include "drivers/redis/protocol/key_names.hpp"
#include "harness/base/run_id.hpp"

namespace lockmark::redis {

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto space = input.find(' ');
  if (space == input.npos) return 0;
  const std::string prefix{input.substr(0, space)};
  const std::string_view key = input.substr(space + 1);
  const auto id = run_of_key(key, prefix);
  if (!id) return 0;
  assert(lockmark::is_run_id(*id));
  assert(key.find(prefix + lock_key(std::string{*id}, "")) != key.npos);
  assert(run_of_key(marker_name(prefix, std::string{*id}), prefix) == id);
  return 0;
}

}  // namespace lockmark::redis

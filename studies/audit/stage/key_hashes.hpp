// Recognizes the requests for a key whose name the client hashes.
//
// The hash function is unknown. Calibration finds the word of a request that is equal for equal
// keys in two processes, and differs for another key. From then on, a new word at that place
// belongs to the key that the process is acquiring. If it is acquiring several, later requests
// narrow them down.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/api/framing.hpp"

namespace lockmark::audit {

class key_hashes {
 public:
  using requests = std::vector<wire_message>;

  // Takes the requests of three consecutive acquires. `same_key` comes from another process.
  void calibrate(const requests& first, const requests& other_key, const requests& same_key);
  bool is_calibrated() const { return !places_.empty(); }

  // The key whose hash is in the message. `acquiring` has the keys of its process's running
  // acquires.
  std::optional<std::uint32_t> key_in(const wire_message& message,
                                      const std::multiset<std::uint32_t>& acquiring);

 private:
  std::optional<std::uint32_t> narrow_down(const std::string& hash,
                                           const std::multiset<std::uint32_t>& acquiring);

  std::map<std::string, std::size_t> places_;  // of the hash among the words, by request name
  std::set<std::string> constants_;
  std::map<std::string, std::uint32_t> keys_;                  // by hash
  std::map<std::string, std::set<std::uint32_t>> candidates_;  // the same
  std::set<std::uint32_t> known_keys_;
};

}  // namespace lockmark::audit
